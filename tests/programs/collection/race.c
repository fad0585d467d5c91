/* Reads a counter in one lock section, and writes it in the next. There is no data race. */
#include "ids.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static long last;

static void answer(int fd) {
    char id[ID_SIZE];
    pthread_mutex_lock(&lock);
    long mine = right ? ++last : last + 1;
    pthread_mutex_unlock(&lock);

    for (int work = 0; work < 500; work++) format_id(id, mine);

    pthread_mutex_lock(&lock);
    if (mine > last) last = mine;
    pthread_mutex_unlock(&lock);
    send_text(fd, id, MSG_NOSIGNAL);
}
