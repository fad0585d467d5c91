#!/usr/bin/env python3
"""The node tests whether a value is true instead of whether it exists. So it reports a key with the value 0 as missing.

options: --time-limit 10 --rate 10 --node-count 1 --concurrency 2n
fails: linearizable
because: no order can explain
"""

import node

values = {}

for request, body in node.requests():
    key = body["key"]
    exists = values.get(key) if node.WRONG else key in values
    if body["type"] == "write":
        values[key] = body["value"]
        node.reply(request)
    elif not exists:
        node.reply(request, type="error", code=node.KEY_DOES_NOT_EXIST)
    elif body["type"] == "read":
        node.reply(request, value=values[key])
    elif values[key] == body["from"]:
        values[key] = body["to"]
        node.reply(request)
    else:
        node.reply(request, type="error", code=node.PRECONDITION_FAILED)
