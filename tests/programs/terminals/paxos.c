/* Paxos for each slot, over UDP. A typed number is proposed. The mistake: a proposer ignores accepted values. */
#include "node.h"

enum kind { PREPARE, PROMISE, ACCEPT, ACCEPTED, CHOSEN, REFUSED };
struct message { int kind, from, slot, ballot, accepted, value; };
struct acceptor { int promised, accepted, value; };

static struct message own = {.slot = 1};
static int voters, highest;

static void post(int node, struct message message, int kind) {
    message.from = me;
    message.kind = kind;
    sendto(port, &message, sizeof message, 0, address(node), sizeof(struct sockaddr_in));
}

static void enter(int phase) {
    own.kind = phase;
    voters = 0;
    for (int node = 1; node <= NODES; node++) post(node, own, phase);
}

static void propose(int value) {
    own.ballot = highest = (highest / NODES + 1) * NODES + me - 1;
    own.accepted = 0;
    own.value = value;
    save(0, &highest, sizeof highest);
    enter(PREPARE);
}

static void as_acceptor(struct message got) {
    struct acceptor state = {0};
    load(got.slot, &state, sizeof state);
    if (got.ballot < state.promised) {
        got.ballot = state.promised;
        return post(got.from, got, REFUSED);
    }
    if (got.kind == ACCEPT) state = (struct acceptor){0, got.ballot, got.value};
    state.promised = got.ballot;
    save(got.slot, &state, sizeof state);
    got.accepted = state.accepted;
    got.value = state.value;
    post(got.from, got, got.kind + 1);
}

static void as_proposer(struct message got) {
    if (got.kind != own.kind + 1 || got.slot != own.slot || got.ballot != own.ballot) return;
    if (got.accepted > own.accepted && !is_wrong) {
        own.accepted = got.accepted;
        own.value = got.value;
    }
    voters |= 1 << got.from;
    if (2 * __builtin_popcount(voters) > NODES) enter(got.kind + 1);
}

int main(int count, char **words) {
    start(count, words, SOCK_DGRAM);
    load(0, &highest, sizeof highest);
    for (;;) {
        struct message got;
        enum event event = next_event(1);
        if (event == LINE) propose(typed_number());
        if (event != PACKET || recv(port, &got, sizeof got, 0) != sizeof got) continue;
        if (got.ballot > highest) highest = got.ballot;
        if (got.kind == PREPARE || got.kind == ACCEPT) as_acceptor(got);
        if (got.kind == PROMISE || got.kind == ACCEPTED) as_proposer(got);
        if (got.kind == CHOSEN) printf("chosen: %d %d\n", got.slot, got.value);
        if (got.kind == CHOSEN && got.slot >= own.slot) own = (struct message){.slot = got.slot + 1};
    }
}
