/* What the three programs share. Each gets its number from 1 to 3. A second argument turns its mistake on. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define NODES 3

static int me, is_wrong, port;

static long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static struct sockaddr *address(int node) {
    static struct sockaddr_in at;
    at = (struct sockaddr_in){AF_INET, htons(5000 + node), {htonl(INADDR_LOOPBACK)}};
    return (struct sockaddr *)&at;
}

static void start(int count, char **words, int kind) {
    int on = 1;
    me = atoi(words[1]);
    is_wrong = count > 2;
    setbuf(stdin, NULL);
    port = socket(AF_INET, kind, 0);
    setsockopt(port, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(port, address(me), sizeof(struct sockaddr_in))) exit(1);
}

enum event { TICK, PACKET, LINE };

static enum event next_event(int reads_lines) {
    static long tick;
    struct pollfd inputs[] = {{port, POLLIN}, {0, POLLIN}};
    long left = tick - now();
    if (left > 0 && poll(inputs, reads_lines ? 2 : 1, left) > 0) return inputs[0].revents ? PACKET : LINE;
    tick = now() + 500;
    return TICK;
}

static int typed_number(void) {
    char line[32];
    if (!fgets(line, sizeof line, stdin)) exit(1);
    return atoi(line);
}

static char *file_of(int number) {
    static char name[32];
    sprintf(name, "state-%d", number);
    return name;
}

static void save(int number, void *bytes, int size) {
    int file = creat("new", 0600), folder = open(".", O_RDONLY);
    if (write(file, bytes, size) != size || fsync(file) || rename("new", file_of(number)) || fsync(folder)) exit(1);
    close(file);
    close(folder);
}

static int load(int number, void *bytes, int size) {
    int file = open(file_of(number), O_RDONLY), count = read(file, bytes, size);
    close(file);
    return count == size;
}
