/* Takes two locks in one order for a request, and in the other order for its statistics. */
#include "ids.h"

static pthread_mutex_t ids_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_mutex_t statistics_lock = PTHREAD_MUTEX_INITIALIZER;
static long last, bytes;

static void report(void) {
    pthread_mutex_lock(right ? &ids_lock : &statistics_lock);
    pthread_mutex_lock(right ? &statistics_lock : &ids_lock);
    long mean = bytes / last;
    pthread_mutex_unlock(&ids_lock);
    pthread_mutex_unlock(&statistics_lock);
    fprintf(stderr, "the mean answer has %ld bytes\n", mean);
}

static void answer(int fd) {
    char id[ID_SIZE];
    pthread_mutex_lock(&ids_lock);
    long mine = ++last;
    format_id(id, mine);
    pthread_mutex_lock(&statistics_lock);
    bytes += strlen(id);
    pthread_mutex_unlock(&statistics_lock);
    pthread_mutex_unlock(&ids_lock);

    if (mine % 10 == 0) report();
    send_text(fd, id, MSG_NOSIGNAL);
}
