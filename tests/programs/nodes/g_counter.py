#!/usr/bin/env python3
"""Keeps the counter in seq-kv, as [version, total]. A worker thread serves the waiting requests together.

A read from seq-kv may be stale. So the node confirms each read with a compare-and-set that raises the version.

`wrong`: the node trusts the read. It returns stale totals, and it overwrites the additions of other nodes.
"""

import queue

import node

waiting = queue.Queue()


def add(delta):
    """Add to the counter and return the new total."""
    while True:
        version, total = node.value_of(node.call("seq-kv", {"type": "read", "key": "counter"}), [0, 0])
        new = [version + 1, total + delta]
        if node.WRONG:
            if delta:
                node.call("seq-kv", {"type": "write", "key": "counter", "value": new})
            return total + delta
        if node.call("seq-kv", node.cas("counter", [version, total], new))["type"] == "cas_ok":
            return total + delta


def work():
    while True:
        batch = [waiting.get()]
        while not waiting.empty():
            batch.append(waiting.get())
        total = add(sum(request["body"].get("delta", 0) for request in batch))
        for request in batch:
            if request["body"]["type"] == "read":
                node.reply(request, value=total)
            else:
                node.reply(request)


node.spawn(work)
for request, _ in node.requests():
    waiting.put(request)
