#!/usr/bin/env python3
"""The node answers `read` with a plain read from seq-kv. The service may answer from an old state, however long ago the
last addition was.

options: --node-count 3 --rate 100 --time-limit 20 --nemesis partition
fails: eventual
because: not-converged
"""

import node

READ = {"type": "read", "key": "counter"}


def add(delta):
    while True:
        total = node.value_of((yield "seq-kv", READ), 0)
        if (yield "seq-kv", node.cas("counter", total, total + delta))["type"] == "cas_ok":
            return


def handle(request, body):
    if body["type"] == "add":
        yield from add(body["delta"])
        node.reply(request)
        return
    if not node.WRONG:
        # A write of a new value moves this node to the latest state of the service.
        yield "seq-kv", {"type": "write", "key": "barrier", "value": [request["src"], body["msg_id"]]}
    node.reply(request, value=node.value_of((yield "seq-kv", READ), 0))


node.serve(handle)
