#!/usr/bin/env python3
"""The node reads the total from lin-kv and writes the sum back. If two nodes add at the same time, one overwrites the
addition of the other.

options: --node-count 3 --rate 100 --time-limit 20 --nemesis partition
fails: eventual
because: not-converged
"""

import node


def handle(request, body):
    while True:
        total = node.value_of((yield "lin-kv", {"type": "read", "key": "counter"}), 0)
        if body["type"] == "read":
            node.reply(request, value=total)
            return
        update = node.cas("counter", total, total + body["delta"])
        if node.WRONG:
            update = {"type": "write", "key": "counter", "value": total + body["delta"]}
        if (yield "lin-kv", update)["type"] != "error":
            node.reply(request)
            return


node.serve(handle)
