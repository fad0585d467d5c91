/* Sends its answer in parts, and dies of SIGPIPE if the client has closed the connection. */
#include "ids.h"

static _Atomic long last;

static void answer(int fd) {
    int flags = right ? MSG_NOSIGNAL : 0;
    char id[ID_SIZE];
    send_text(fd, "id-", flags);
    usleep(20000); /* This stands for a slow query. */
    format_id(id, ++last);
    send_text(fd, id, flags);
}
