/* A store, a worker with a periodic job, and a test.

   worker store
   worker test
   worker WHEN FORM    WHEN is interval (each 30 s of its life), minute or midnight.
                       FORM is right, or a mistake: dies, half, twice, loop, hangs or file. */
#include <fcntl.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static char lines[1 << 16];
static int has_timeout = 1;

static int ask(const char *word, long id) {
    struct addrinfo *to, want = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    struct timeval limit = {1, 0};
    char answer = 0;
    if (getaddrinfo("store", "80", &want, &to)) return 0;
    int peer = socket(AF_INET, SOCK_STREAM, 0);
    if (has_timeout) setsockopt(peer, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    setsockopt(peer, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    int has_passed = !connect(peer, to->ai_addr, to->ai_addrlen) && dprintf(peer, "%s %ld\n", word, id) > 0 &&
                     read(peer, &answer, 1) == 1 && answer == 'y';
    freeaddrinfo(to), close(peer);
    return has_passed;
}

static void insist(const char *word, long id) {
    while (!ask(word, id)) usleep(200000);
}

/* Each job that is done has sent its mail, and no mail was added twice. */
static int is_sound(void) {
    char wanted[40];
    long id;
    for (char *line = lines; *line; line = strchr(line, '\n') + 1) {
        if (sscanf(line, "DONE %ld", &id) == 1 && sprintf(wanted, "MAIL %ld\n", id) && !strstr(lines, wanted)) return 0;
        if (sscanf(line, "ADD %ld", &id) == 1 && sprintf(wanted, "ADD %ld\n", id) && strstr(line + 1, wanted)) return 0;
    }
    return 1;
}

static void store(void) {
    struct sockaddr_in port = {.sin_family = AF_INET, .sin_port = htons(80)};
    struct timeval limit = {1, 0};
    int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(listener, (void *)&port, sizeof port) || listen(listener, 99)) exit(2);
    int log = open("log", O_RDWR | O_CREAT | O_APPEND, 0600);
    if (read(log, lines, sizeof lines - 1) < 0) exit(2);
    char *last = strrchr(lines, '\n');
    *(last ? last + 1 : lines) = 0;
    if (ftruncate(log, strlen(lines)) || fsync(log) || fsync(open(".", O_RDONLY))) exit(2);
    for (;;) {
        char line[40] = "";
        int peer = accept(listener, 0, 0), is_good = 1;
        setsockopt(peer, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
        if (read(peer, line, sizeof line - 1) <= 0) {
            is_good = 0;
        } else if (!strncmp(line, "CHECK", 5)) {
            is_good = is_sound();
        } else if (strncmp(line, "PING", 4)) {
            if (dprintf(log, "%s", line) < 0 || fsync(log)) exit(2);
            strcat(lines, line);
        }
        dprintf(peer, is_good ? "y" : "n"), close(peer);
    }
}

static void job(const char *form, long id) {
    if (!strcmp(form, "dies") && !ask("MAIL", id)) puts("error: the job has failed"), exit(1);
    if (!strcmp(form, "half")) insist("DONE", id), insist("MAIL", id);
    if (!strcmp(form, "twice")) insist("ADD", id);
    if (!strcmp(form, "loop")) {
        for (int user = 0; user < 9; user++) insist("GREET", user);
        insist("DONE", id), insist("MAIL", id);
    }
    if (!strcmp(form, "hangs")) alarm(8), has_timeout = 0, ask("MAIL", id), has_timeout = 1, alarm(0);
    if (!strcmp(form, "file")) {
        int state = open("state", O_WRONLY | O_CREAT | O_TRUNC, 0600);
        dprintf(state, "%ld\n", id), fsync(state), close(state);
    }
    if (!strcmp(form, "right")) insist("MAIL", id), insist("DONE", id);
}

static long turn(const char *when, long start) {
    if (!strcmp(when, "interval")) return (time(0) - start) / 30;
    return time(0) / (!strcmp(when, "minute") ? 60 : 86400);
}

int main(int count, char **words) {
    signal(SIGPIPE, SIG_IGN), setbuf(stdout, 0);
    if (!strcmp(words[1], "store")) store();
    if (count < 3) return !ask("CHECK", 0);
    int state = open("state", O_RDONLY);
    if (state >= 0 && read(state, lines, 1) < 1) puts("error: the state is empty"), exit(1);
    puts("working");
    for (long start = time(0), last = turn(words[1], start);; usleep(500000)) {
        ask("PING", 0);
        if (turn(words[1], start) > last) last = turn(words[1], start), job(words[2], time(0));
    }
}
