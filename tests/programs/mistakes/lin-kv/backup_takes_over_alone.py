#!/usr/bin/env python3
"""The first node is the primary, and the others pass their requests to it. If it does not answer, a backup serves the
request from its own copy, although the primary may still work on the other side of a partition.

options: --node-count 3 --concurrency 4n --rate 30 --time-limit 60 --nemesis partition --nemesis-interval 10
fails: linearizable
because: no order can explain
"""

import time

import node

TIMEOUT = 0  # The error code for an unknown result.
values = {}
forwarded = {}  # The deadline and the request, by client and `msg_id`.


def execute(body):
    key = body["key"]
    if body["type"] != "write" and key not in values:
        return {"type": "error", "code": node.KEY_DOES_NOT_EXIST}
    if body["type"] == "read":
        return {"value": values[key]}
    if body["type"] == "cas" and values[key] != body["from"]:
        return {"type": "error", "code": node.PRECONDITION_FAILED}
    values[key] = body["to" if body["type"] == "cas" else "value"]
    return {}


def expire():
    for identity, (deadline, request) in list(forwarded.items()):
        if deadline <= time.monotonic():
            del forwarded[identity]
            result = execute(request["body"]) if node.WRONG else {"type": "error", "code": TIMEOUT}
            node.reply(request, **result)


def handle(request, body):
    primary = min([node.name, *node.peers])
    if body["type"] == "copy":
        values[body["key"]] = body["value"]
    elif node.name == primary:
        result = execute(body)
        node.reply(request, **result)
        if not result:
            for peer in node.peers:
                node.send(peer, {"type": "copy", "key": body["key"], "value": values[body["key"]]})
    else:
        identity = request["src"], body["msg_id"]
        forwarded[identity] = time.monotonic() + 0.5, request
        result = yield primary, body
        if forwarded.pop(identity, None):
            node.reply(request, **result)


node.every(0.1, expire)
node.serve(handle)
