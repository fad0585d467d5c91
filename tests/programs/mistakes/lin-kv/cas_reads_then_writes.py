#!/usr/bin/env python3
"""The node keeps its values in the service lin-kv, and implements `cas` as a read and a write. Another operation can
change the value between the two.

options: --time-limit 10 --node-count 3 --concurrency 2n --rate 100
fails: linearizable
because: no order can explain
"""

import node


def compare_and_set(body):
    found = yield "lin-kv", {"type": "read", "key": body["key"]}
    if found["type"] == "error":
        return found
    if found["value"] != body["from"]:
        return {"type": "error", "code": node.PRECONDITION_FAILED}
    if node.WRONG:
        return (yield "lin-kv", {"type": "write", "key": body["key"], "value": body["to"]})
    return (yield "lin-kv", body)


def handle(request, body):
    if body["type"] == "cas":
        result = yield from compare_and_set(body)
    else:
        result = yield "lin-kv", body
    if result["type"] == "error":
        node.reply(request, type="error", code=result["code"])
    elif body["type"] == "read":
        node.reply(request, value=result["value"])
    else:
        node.reply(request)


node.serve(handle)
