/* Programs with threads, for the tests in docker.rs. The argument selects one. */
#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int balance, is_racy;
static char *volatile nothing;

static void *withdraw(void *unused) {
    pthread_mutex_lock(&mutex);
    int is_covered = balance > 0;
    if (is_racy) {
        pthread_mutex_unlock(&mutex);
        pthread_mutex_lock(&mutex);
    }
    balance -= is_covered;
    pthread_mutex_unlock(&mutex);
    return unused;
}

static void run_three(void *(*work)(void *)) {
    pthread_t threads[3];
    for (int i = 0; i < 3; i++) pthread_create(&threads[i], 0, work, 0);
    for (int i = 0; i < 3; i++) pthread_join(threads[i], 0);
}

static void bank(void) {
    /* An exit in the first second would count as a failed start. */
    sleep(1);
    for (balance = 0; balance == 0; usleep(20000)) {
        balance = 1;
        run_three(withdraw);
    }
    fputs("overdrawn\n", stderr);
    exit(1);
}

void book(int aborts) {
    assert(!aborts);
    printf("%zu\n", strlen(nothing));
}

void serve(int aborts) {
    sleep(2);
    book(aborts);
    puts("booked");
}

static void *add_slowly(void *unused) {
    assert(pthread_mutex_lock(&mutex) == 0);
    int old = balance;
    usleep(1000);
    balance = old + 1;
    assert(pthread_mutex_unlock(&mutex) == 0);
    return unused;
}

static void *die_with_lock(void *unused) {
    assert(pthread_mutex_lock(&mutex) == 0);
    usleep(100000);
    return unused;
}

/* A robust mutex, with or without priority inheritance, excludes, times out, and reports the death of its owner. */
static void try_mutex(int protocol) {
    pthread_mutexattr_t kind;
    pthread_mutexattr_init(&kind);
    assert(pthread_mutexattr_setrobust(&kind, PTHREAD_MUTEX_ROBUST) == 0);
    assert(pthread_mutexattr_setprotocol(&kind, protocol) == 0);
    assert(pthread_mutex_init(&mutex, &kind) == 0);
    balance = 0;
    run_three(add_slowly);
    assert(balance == 3);

    pthread_t owner;
    pthread_create(&owner, 0, die_with_lock, 0);
    while (pthread_mutex_trylock(&mutex) == 0) {
        pthread_mutex_unlock(&mutex);
        usleep(1000);
    }
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    assert(pthread_mutex_timedlock(&mutex, &now) == ETIMEDOUT);
    assert(pthread_mutex_lock(&mutex) == EOWNERDEAD);
    assert(pthread_mutex_consistent(&mutex) == 0 && pthread_mutex_unlock(&mutex) == 0);
    pthread_join(owner, 0);
}

int main(int count, char **words) {
    const char *part = words[count - 1];
    is_racy = !strcmp(part, "race");
    if (is_racy || !strcmp(part, "no-race")) bank();
    if (strcmp(part, "special")) serve(!strcmp(part, "abort"));

    /* A program that hangs here ends by the signal. */
    alarm(2);
    try_mutex(PTHREAD_PRIO_NONE);
    try_mutex(PTHREAD_PRIO_INHERIT);
    alarm(0);
    pause();
}
