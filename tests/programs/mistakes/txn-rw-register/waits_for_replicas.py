#!/usr/bin/env python3
"""The node answers a transaction only after all other nodes have acknowledged its writes. So clients time out during a
long partition, although the exercise demands total availability.

options: --node-count 2 --time-limit 20 --rate 100 --nemesis partition --consistency-models read-committed --availability total
fails: available
because: operations succeeded
"""

from collections import defaultdict

import node

clock = 0
registers = {}  # For each key: the timestamp [clock, node name] and the value. The highest timestamp wins.
pending = defaultdict(dict)  # For each peer, the unacknowledged writes, by the clock of their transaction.
waiting = {}  # The requests without an answer, by their clock.


def replicate():
    for peer, transactions in pending.items():
        if transactions:
            node.send(peer, {"type": "replicate", "transactions": list(transactions.items())})


def handle(request, body):
    global clock
    sender = request["src"]
    if body["type"] == "txn":
        clock += 1
        for step in body["txn"]:
            function, key, value = step
            if function == "w":
                registers[key] = [clock, node.name], value
                for peer in node.peers:
                    pending[peer].setdefault(clock, []).append([key, value])
            elif key in registers:
                step[2] = registers[key][1]
        waiting[clock] = request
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
    for time in list(waiting):
        if node.WRONG and any(time in transactions for transactions in pending.values()):
            continue
        finished = waiting.pop(time)
        node.reply(finished, txn=finished["body"]["txn"])


node.every(0.1, replicate)
node.serve(handle)
