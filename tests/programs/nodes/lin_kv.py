#!/usr/bin/env python3
"""Passes each request to lin-kv, or to the service that the argument names: `seq-kv` or `lww-kv`. Plain loop.

`wrong`: each node answers from its own map.
"""

import sys
from functools import partial

import node

service = sys.argv[1] if len(sys.argv) > 1 else "lin-kv"
values = {}


def execute(body):
    key = body["key"]
    if body["type"] == "write":
        values[key] = body["value"]
    elif key not in values:
        return {"type": "error", "code": node.KEY_DOES_NOT_EXIST}
    elif body["type"] == "read":
        return {"value": values[key]}
    elif values[key] != body["from"]:
        return {"type": "error", "code": node.PRECONDITION_FAILED}
    else:
        values[key] = body["to"]
    return {}


def answer(request, result):
    result.pop("msg_id", None)
    node.reply(request, **result)


for request, body in node.requests():
    if node.WRONG:
        answer(request, execute(body))
    else:
        node.ask(service, body, partial(answer, request))
