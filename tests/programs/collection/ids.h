/* A server for `unique-ids`, with a thread for each connection. This file has no planted mistake. */
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/random.h>
#include <unistd.h>

#include "wire.h"

enum { ID_SIZE = 64 };

static bool right;
/* A random number keeps the ids of different starts apart. */
static unsigned long start;

/* Answers one request. Each server defines it. */
static void answer(int fd);

static void format_id(char *id, long number) {
    snprintf(id, ID_SIZE, "%lx-%ld\n", start, number);
}

static void *talk(void *argument) {
    int fd = (intptr_t)argument;
    char data[64];
    ssize_t count;
    while ((count = read(fd, data, sizeof data)) > 0 || (count < 0 && errno == EINTR)) {
        for (ssize_t i = 0; i < count; i++) {
            if (data[i] == '\n') answer(fd);
        }
    }
    close(fd);
    return NULL;
}

int main(int argc, char **argv) {
    if (argc != 3) {
        fprintf(stderr, "usage: %s right|wrong ADDRESS\n", argv[0]);
        return 2;
    }
    right = !strcmp(argv[1], "right");
    struct sockaddr_in address = {AF_INET, htons(PORT), {inet_addr(argv[2])}};
    int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    if (getentropy(&start, sizeof start) || setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) ||
        bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 64)) {
        perror("cannot start");
        return 1;
    }
    for (;;) {
        pthread_t thread;
        intptr_t fd = accept(listener, NULL, NULL);
        if (fd < 0) continue;
        if (pthread_create(&thread, NULL, talk, (void *)fd)) {
            close(fd);
        } else {
            pthread_detach(thread);
        }
    }
}
