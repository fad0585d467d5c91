#!/usr/bin/env python3
"""The node compares a committed offset with the previous one, which does not exist at first. It turns the exception
into an error reply, so it keeps running but never commits an offset.

options: --node-count 1 --concurrency 2n --time-limit 20 --rate 1000
fails: each-kind-served
because: commit_offsets
"""

from collections import defaultdict

import node

CRASH = 13
logs = defaultdict(list)
committed = {}


def execute(body):
    if body["type"] == "send":
        log = logs[body["key"]]
        log.append([len(log), body["msg"]])
        return {"offset": len(log) - 1}
    if body["type"] == "poll":
        return {"msgs": {key: logs[key][first : first + 100] for key, first in body["offsets"].items()}}
    if body["type"] == "commit_offsets":
        for key, offset in body["offsets"].items():
            previous = committed[key] if node.WRONG else committed.get(key, 0)
            committed[key] = max(offset, previous)
        return {}
    return {"offsets": {key: committed[key] for key in body["keys"] if key in committed}}


for request, body in node.requests():
    try:
        node.reply(request, **execute(body))
    except KeyError as error:
        node.reply(request, type="error", code=CRASH, text=repr(error))
