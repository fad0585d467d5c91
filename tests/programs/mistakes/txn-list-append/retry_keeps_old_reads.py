#!/usr/bin/env python3
"""The node fills in the reads that are still null, and runs the transaction again if its `cas` fails. The second
attempt keeps the reads of the first, which are out of date.

options: --time-limit 10 --node-count 2 --rate 100
fails: strict-serializable
because: incompatible-order
"""

import node


def handle(request, body):
    txn = body["txn"]
    while True:
        old = node.value_of((yield "lin-kv", {"type": "read", "key": "database"}), {})
        new = dict(old)
        for step in txn:
            function, key, value = step
            if function == "append":
                new[str(key)] = [*new.get(str(key), []), value]
            elif value is None or not node.WRONG:
                step[2] = new.get(str(key))
        if new == old or (yield "lin-kv", node.cas("database", old, new))["type"] == "cas_ok":
            node.reply(request, txn=txn)
            return


node.serve(handle)
