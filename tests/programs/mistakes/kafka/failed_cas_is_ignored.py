#!/usr/bin/env python3
"""The node finds the end of a log in lin-kv and claims the next offset with `cas`, but does not check the reply. If two
sends to one key overlap, both get the same offset, and one message is lost.

options: --node-count 2 --concurrency 2n --time-limit 20 --rate 1000
fails: ordered-logs
because: inconsistent-offsets
"""

from collections import defaultdict

import node

logs = defaultdict(list)  # The start of each log, as far as this node has read it. Stored messages never change.
committed = {}  # Only the commits at this node: a listed offset may be too low.


def catch_up(key):
    log = logs[key]
    while True:
        offset = len(log)
        found = yield "lin-kv", {"type": "read", "key": f"{key}/{offset}"}
        if found["type"] == "error":
            return offset
        if offset == len(log):
            log.append([offset, found["value"]])


def send(key, message):
    while True:
        offset = yield from catch_up(key)
        # No message equals "free", so this request can only create the key.
        result = yield "lin-kv", node.cas(f"{key}/{offset}", "free", message)
        if node.WRONG or result["type"] == "cas_ok":
            return offset


def handle(request, body):
    if body["type"] == "send":
        node.reply(request, offset=(yield from send(body["key"], body["msg"])))
    elif body["type"] == "poll":
        for key in body["offsets"]:
            yield from catch_up(key)
        node.reply(request, msgs={key: logs[key][first : first + 100] for key, first in body["offsets"].items()})
    elif body["type"] == "commit_offsets":
        for key, offset in body["offsets"].items():
            committed[key] = max(offset, committed.get(key, 0))
        node.reply(request)
    elif body["type"] == "list_committed_offsets":
        node.reply(request, offsets={key: committed[key] for key in body["keys"] if key in committed})


node.serve(handle)
