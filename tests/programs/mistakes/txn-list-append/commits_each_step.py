#!/usr/bin/env python3
"""The node commits each step of a transaction with a `cas` of its own. Another transaction can run between two steps.

options: --time-limit 10 --node-count 2 --rate 100
fails: strict-serializable
because: G1b
"""

import node


def commit(steps):
    """Run the steps atomically, and return them with the results of their reads."""
    while True:
        old = node.value_of((yield "lin-kv", {"type": "read", "key": "database"}), {})
        new, completed = dict(old), []
        for function, key, value in steps:
            if function == "append":
                new[str(key)] = [*new.get(str(key), []), value]
            completed.append([function, key, new.get(str(key)) if function == "r" else value])
        if new == old or (yield "lin-kv", node.cas("database", old, new))["type"] == "cas_ok":
            return completed


def handle(request, body):
    parts = [[step] for step in body["txn"]] if node.WRONG else [body["txn"]]
    completed = []
    for part in parts:
        completed += yield from commit(part)
    node.reply(request, txn=completed)


node.serve(handle)
