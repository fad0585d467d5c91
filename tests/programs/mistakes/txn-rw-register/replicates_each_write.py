#!/usr/bin/env python3
"""The node replicates the writes of a transaction one after the other. If a transaction writes a key twice, a client of
another node can read the first value.

options: --node-count 2 --time-limit 20 --rate 100 --nemesis partition --consistency-models read-committed --availability total
fails: read-committed
because: G1b
"""

from collections import defaultdict, deque
from functools import partial

import node

clock = 0
registers = {}  # For each key: the timestamp [clock, node name] and the value. The highest timestamp wins.
outboxes = defaultdict(deque)  # For each peer, the updates that it has not acknowledged.


def send_next(peer):
    if outbox := outboxes[peer]:
        node.ask(peer, outbox[0], partial(acknowledged, peer, outbox[0]))


def acknowledged(peer, update, _):
    if outboxes[peer] and outboxes[peer][0] is update:
        outboxes[peer].popleft()
        send_next(peer)


def handle(request, body):
    global clock
    if body["type"] == "replicate":
        clock = max(clock, body["timestamp"][0])
        for key, value in body["writes"]:
            if key not in registers or body["timestamp"] >= registers[key][0]:
                registers[key] = body["timestamp"], value
        node.reply(request)
        return
    clock += 1
    timestamp, writes = [clock, node.name], []
    for step in body["txn"]:
        function, key, value = step
        if function == "w":
            registers[key] = timestamp, value
            writes.append([key, value])
        elif key in registers:
            step[2] = registers[key][1]
    node.reply(request, txn=body["txn"])
    for part in [[write] for write in writes] if node.WRONG else [writes]:
        for peer in node.peers:
            outboxes[peer].append({"type": "replicate", "timestamp": timestamp, "writes": part})
            if len(outboxes[peer]) == 1:
                send_next(peer)


node.every(0.5, lambda: [send_next(peer) for peer in node.peers])
node.serve(handle)
