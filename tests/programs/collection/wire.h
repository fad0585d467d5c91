/* What the client and the servers in C share. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>

enum { PORT = 7000 };

/* Returns whether the whole text was sent. */
static bool send_text(int fd, const char *text, int flags) {
    while (*text) {
        ssize_t count = send(fd, text, strlen(text), flags);
        if (count < 0 && errno != EINTR) return false;
        if (count > 0) text += count;
    }
    return true;
}
