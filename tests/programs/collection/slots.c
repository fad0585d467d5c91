/* Claims a buffer with an atomic flag, and releases it before it has copied the content. */
#include <stdatomic.h>

#include "ids.h"

enum { SLOTS = 4 };

static struct slot {
    atomic_bool taken;
    char text[ID_SIZE];
} slots[SLOTS];
static atomic_long last, in_use;

static struct slot *claim(void) {
    for (;;) {
        for (int i = 0; i < SLOTS; i++) {
            if (!atomic_exchange(&slots[i].taken, true)) {
                in_use++;
                return &slots[i];
            }
        }
        fprintf(stderr, "waiting: %ld buffers are in use\n", atomic_load(&in_use));
        usleep(1000);
    }
}

static void release(struct slot *slot) {
    atomic_store(&slot->taken, false);
    in_use--;
}

static void answer(int fd) {
    char id[ID_SIZE];
    struct slot *slot = claim();
    format_id(slot->text, ++last);
    if (!right) release(slot);
    memcpy(id, slot->text, ID_SIZE);
    if (right) release(slot);
    send_text(fd, id, MSG_NOSIGNAL);
}
