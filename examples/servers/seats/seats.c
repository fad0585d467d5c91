// A box office with a race, and its customer. -DFIX=1 builds a wrong fix, and -DFIX=2 the right one.
#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#ifndef FIX
#define FIX 0
#endif

static pthread_mutex_t counter = PTHREAD_MUTEX_INITIALIZER;
static int owners[4096], overbooked;

static void always(int holds, const char *rule) {
    FILE *rules = fopen(getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"), "a");
    fprintf(rules, "{\"antithesis_assert\":{\"assert_type\":\"always\",\"condition\":%s,\"message\":\"%s\"}}\n",
            holds ? "true" : "false", rule);
    fclose(rules);
}

// The file has a line of five bytes for each ticket.
static int next_seat(void) {
    struct stat file;
    return stat("tickets", &file) == 0 ? file.st_size / 5 : 0;
}

static void sell(void) {
    int seat = next_seat();
    if (FIX == 1) seat = next_seat(); // looks again, but still without the lock
    pthread_mutex_lock(&counter);
    if (FIX == 2) seat = next_seat();
    FILE *tickets = fopen("tickets", "a");
    fprintf(tickets, "%4d\n", seat);
    fclose(tickets);
    if (++owners[seat] > 1) overbooked++;
    always(overbooked == 0, "each seat is sold once");
    pthread_mutex_unlock(&counter);
}

static void *serve(void *customer) {
    sell();
    send((long)customer, "!", 1, MSG_NOSIGNAL);
    close((long)customer);
    return NULL;
}

int main(int count, char **words) {
    int port = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(7000)};
    if (count == 3 && strcmp(words[1], "buy") == 0) {
        char answer;
        address.sin_addr.s_addr = inet_addr(words[2]);
        return connect(port, (void *)&address, sizeof address) != 0 || read(port, &answer, 1) != 1;
    }
    setsockopt(port, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(port, (void *)&address, sizeof address) != 0 || listen(port, 16) != 0) return 1;
    for (;;) {
        pthread_t thread;
        pthread_create(&thread, NULL, serve, (void *)(long)accept(port, NULL, NULL));
        pthread_detach(thread);
    }
}
