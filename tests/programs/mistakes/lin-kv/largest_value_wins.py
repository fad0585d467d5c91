#!/usr/bin/env python3
"""The node stores a value with the merge rule of a counter: it keeps the larger one. So it acknowledges a write of a
smaller value and ignores it.

options: --time-limit 10 --rate 10 --node-count 1 --concurrency 2n
fails: linearizable
because: returned the old value
"""

import node

values = {}


def store(key, value):
    if node.WRONG and key in values:
        value = max(value, values[key])
    values[key] = value


for request, body in node.requests():
    key = body["key"]
    if body["type"] == "write":
        store(key, body["value"])
        node.reply(request)
    elif key not in values:
        node.reply(request, type="error", code=node.KEY_DOES_NOT_EXIST)
    elif body["type"] == "read":
        node.reply(request, value=values[key])
    elif values[key] == body["from"]:
        store(key, body["to"])
        node.reply(request)
    else:
        node.reply(request, type="error", code=node.PRECONDITION_FAILED)
