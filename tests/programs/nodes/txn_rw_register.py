#!/usr/bin/env python3
"""Totally available and read committed: runs each transaction locally and gossips the registers. A timer thread.

All writes of a transaction get one Lamport timestamp, and the write with the highest timestamp wins.

`wrong`: a write needs a higher timestamp to replace a value, even inside a transaction. So the first of two writes
to a key stays, and other transactions read this intermediate value (the anomaly G1b).
"""

import node

clock = 0
registers = {}  # For each key: the timestamp [clock, node name] and the value.


def store(key, timestamp, value):
    current = registers[key][0] if key in registers else [0, ""]
    if timestamp > current or (timestamp == current and not node.WRONG):
        registers[key] = timestamp, value


def gossip():
    entries = [[key, timestamp, value] for key, (timestamp, value) in registers.items()]
    for peer in node.peers:
        node.send(peer, {"type": "gossip", "clock": clock, "registers": entries})


node.every(0.5, gossip)
for request, body in node.requests():
    with node.lock:
        if body["type"] == "txn":
            clock += 1
            for operation in body["txn"]:
                function, key, value = operation
                if function == "w":
                    store(key, [clock, node.name], value)
                elif key in registers:
                    operation[2] = registers[key][1]
            node.reply(request, txn=body["txn"])
        elif body["type"] == "gossip":
            clock = max(clock, body["clock"])
            for entry in body["registers"]:
                store(*entry)
