#!/usr/bin/env python3
"""A read returns the stored list instead of a copy. A later append in the same transaction then changes the result of
the read.

options: --time-limit 10 --node-count 1
fails: strict-serializable
because: internal
"""

import node

lists = {}

for request, body in node.requests():
    for step in body["txn"]:
        function, key, value = step
        if function == "append":
            lists.setdefault(key, []).append(value)
        elif key in lists:
            step[2] = lists[key] if node.WRONG else list(lists[key])
    node.reply(request, txn=body["txn"])
