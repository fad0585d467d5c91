#!/usr/bin/env python3
"""The node aborts a transaction if more than 100 others still wait for replication, but it has already applied the
writes. During a partition, later transactions read these aborted writes.

options: --node-count 2 --time-limit 20 --rate 100 --nemesis partition --consistency-models read-committed --availability total
fails: read-committed
because: G1a
"""

from collections import defaultdict

import node

ABORT = 14
MAX_BACKLOG = 100
clock = 0
registers = {}  # For each key: the timestamp [clock, node name] and the value. The highest timestamp wins.
pending = defaultdict(dict)  # For each peer, the unacknowledged writes, by the clock of their transaction.


def replicate():
    for peer, transactions in pending.items():
        if transactions:
            node.send(peer, {"type": "replicate", "transactions": list(transactions.items())})


def handle(request, body):
    global clock
    sender = request["src"]
    if body["type"] == "txn":
        clock += 1
        writes = []
        for step in body["txn"]:
            function, key, value = step
            if function == "w":
                registers[key] = [clock, node.name], value
                writes.append([key, value])
            elif key in registers:
                step[2] = registers[key][1]
        if node.WRONG and writes and any(len(backlog) > MAX_BACKLOG for backlog in pending.values()):
            node.reply(request, type="error", code=ABORT)
            return
        for peer in node.peers if writes else []:
            pending[peer][clock] = writes
        node.reply(request, txn=body["txn"])
    elif body["type"] == "replicate":
        for time, writes in body["transactions"]:
            clock = max(clock, time)
            for key, value in writes:
                if key not in registers or [time, sender] >= registers[key][0]:
                    registers[key] = [time, sender], value
        node.send(sender, {"type": "replicate_ok", "times": [time for time, _ in body["transactions"]]})
    elif body["type"] == "replicate_ok":
        for time in body["times"]:
            pending[sender].pop(time, None)


node.every(0.25, replicate)
node.serve(handle)
