/* The client of all servers. It turns each JSON request into a line such as `cas 1 2 3`, and reads one line back.
 * The variable PAD sets the minimum length of a line. Run it only inside the simulation. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <unistd.h>

#include "wire.h"

enum { NO_EFFECT = 11, UNKNOWN = 13, OTHER_VALUE = 22 };
enum { NETWORK = 0x0a000000, TIMEOUT_MICROSECONDS = 450000 };

static char request[4096];
static int connection = -1, connected_node, padding;
static bool reads_sets;
static long token;

/* Returns the start of a value in the request, or NULL. */
static const char *field(const char *name) {
    char key[32];
    snprintf(key, sizeof key, "\"%s\":", name);
    const char *at = strstr(request, key);
    if (!at) return NULL;
    at += strlen(key);
    return at + strspn(at, " \"");
}

static void disconnect(void) {
    if (connection >= 0) close(connection);
    connection = -1;
}

static bool connect_to(int node) {
    if (connection >= 0 && node == connected_node) return true;
    disconnect();
    struct sockaddr_in address = {AF_INET, htons(PORT), {htonl(NETWORK + node)}};
    struct timeval limit = {0, TIMEOUT_MICROSECONDS};
    connection = socket(AF_INET, SOCK_STREAM, 0);
    connected_node = node;
    setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    setsockopt(connection, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    return !connect(connection, (struct sockaddr *)&address, sizeof address);
}

static bool send_request(const char *op) {
    static const char *names[] = {"key", "value", "from", "to", "element", "delta", NULL};
    static char line[1 << 16];
    char words[256];
    int length = sprintf(words, "%s", op);
    for (const char **name = names; *name; name++) {
        const char *value = field(*name);
        if (value) length += sprintf(words + length, " %ld", atol(value));
    }
    if (!strcmp(op, "release")) sprintf(words + length, " %ld", token);
    snprintf(line, sizeof line, "%*s\n", padding, words);
    return send_text(connection, line, MSG_NOSIGNAL);
}

/* Returns the next line without its padding, or NULL. */
static char *receive_reply(void) {
    static char line[1 << 20];
    size_t length = 0;
    while (!length || line[length - 1] != '\n') {
        ssize_t count = read(connection, line + length, sizeof line - length);
        if (count <= 0) return NULL;
        length += count;
    }
    line[length - 1] = '\0';
    return line + strspn(line, " ");
}

static void print_error(int code, const char *text) {
    printf("\"type\":\"error\",\"code\":%d,\"text\":\"%s\"", code, text);
}

/* A word in the place of a number becomes a string, so that the checker sees it. */
static void print_word(const char *word) {
    printf(word[strspn(word, "-0123456789")] ? "\"%s\"" : "%s", word);
}

static void print_value(char *reply) {
    printf(",\"value\":");
    if (reads_sets) {
        putchar('[');
        for (char *word = strtok(reply, " "); word; word = strtok(NULL, " ")) {
            if (word != reply) putchar(',');
            print_word(word);
        }
        putchar(']');
    } else if (*reply) {
        print_word(reply);
    } else {
        printf("null");
    }
}

/* Executes the request, and prints the fields of its result. */
static void execute(void) {
    char op[32], *reply;
    sscanf(field("type"), "%31[a-z]", op);
    bool reads = !strcmp(op, "read");
    if (!connect_to(atoi(field("node") + 1))) {
        disconnect();
        print_error(NO_EFFECT, "connection refused, or timeout");
    } else if (!send_request(op) || !(reply = receive_reply())) {
        disconnect();
        print_error(reads ? NO_EFFECT : UNKNOWN, "connection closed, or timeout");
    } else if (!strcmp(reply, "unknown")) {
        print_error(reads ? NO_EFFECT : UNKNOWN, "the server had an error");
    } else if (!strcmp(op, "cas") && strcmp(reply, "ok")) {
        print_error(OTHER_VALUE, "the register has another value");
    } else if (!strcmp(op, "acquire") && !(token = atol(reply))) {
        print_error(NO_EFFECT, "the lock is taken");
    } else {
        printf("\"type\":\"%s_ok\"", op);
        if (reads) print_value(reply);
        if (!strcmp(op, "generate")) printf(",\"id\":\"%s\"", reply);
        if (!strcmp(op, "acquire")) printf(",\"token\":%ld", token);
    }
}

int main(void) {
    const char *load = getenv("SPLITBRAIN_LOAD"), *pad = getenv("PAD");
    if (!load) {
        fputs("this client runs only inside splitbrain\n", stderr);
        return 2;
    }
    reads_sets = !strcmp(load, "g-set");
    padding = pad ? atoi(pad) : 0;
    while (fgets(request, sizeof request, stdin)) {
        printf("{\"in_reply_to\":%ld,", atol(field("msg_id")));
        execute();
        puts("}");
        fflush(stdout);
    }
}
