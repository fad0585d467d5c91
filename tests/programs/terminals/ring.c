/* The election of Chang and Roberts over TCP, with a log file. The mistake: a leader never steps down. */
#include "node.h"

enum kind { ELECTION, ELECTED };
struct message { int kind, id, hops; };
static struct timeval timeout = {0, 200000};

/* To the next node that answers. */
static void pass(struct message message) {
    for (int step = 0, is_sent = 0; step < NODES && !is_sent; step++) {
        int peer = socket(AF_INET, SOCK_STREAM, 0);
        setsockopt(peer, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
        is_sent = !connect(peer, address((me + step) % NODES + 1), sizeof(struct sockaddr_in))
            && send(peer, &message, sizeof message, MSG_NOSIGNAL) > 0;
        close(peer);
    }
}

int main(int count, char **words) {
    int leader = 0, log = creat("ring.log", 0600);
    long deadline = 0;
    if (log < 0) return 1;
    start(count, words, SOCK_STREAM);
    listen(port, 16);
    for (;;) {
        if (next_event(0) == TICK) {
            if (now() < deadline) continue;
            pass((struct message){ELECTION, me});
            deadline = now() + 2000;
            continue;
        }
        struct message got;
        int peer = accept(port, NULL, NULL);
        setsockopt(peer, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
        int size = recv(peer, &got, sizeof got, MSG_WAITALL);
        close(peer);
        if (size != sizeof got || ++got.hops > NODES || (got.kind == ELECTED && got.id == me)) continue;
        if (got.id < me) got = (struct message){ELECTION, me};
        else if (got.id == me) got = (struct message){ELECTED, me};
        if (got.kind == ELECTED && !(is_wrong && leader == me)) {
            leader = got.id;
            dprintf(log, "leader: %d\n", 5000 + leader);
            deadline = now() + (leader == me ? 1000 : 3000);
        }
        pass(got);
    }
}
