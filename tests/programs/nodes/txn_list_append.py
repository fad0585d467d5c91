#!/usr/bin/env python3
"""Strict serializable: keeps the whole database under one key in lin-kv. A thread for each request.

`wrong`: read-only transactions use the node's cached copy, so they miss completed appends. The result is still
serializable, but not strict serializable.
"""

import node

ATTEMPTS = 3
cached = {}


def execute(txn, database):
    """Return the completed transaction and the new database."""
    database, completed = dict(database), []
    for function, key, value in txn:
        if function == "append":
            database[str(key)] = [*database.get(str(key), []), value]
        completed.append([function, key, database.get(str(key)) if function == "r" else value])
    return completed, database


def handle(request, txn):
    global cached
    read_only = all(function == "r" for function, _, _ in txn)
    if node.WRONG and read_only:
        node.reply(request, txn=execute(txn, cached)[0])
        return
    for _ in range(ATTEMPTS):
        old = node.value_of(node.call("lin-kv", {"type": "read", "key": "database"}), {})
        completed, new = execute(txn, old)
        if read_only or node.call("lin-kv", node.cas("database", old, new))["type"] == "cas_ok":
            cached = new
            node.reply(request, txn=completed)
            return
    node.reply(request, type="error", code=node.TXN_CONFLICT)


for request, body in node.requests():
    node.spawn(handle, request, body["txn"])
