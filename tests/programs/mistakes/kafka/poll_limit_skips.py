#!/usr/bin/env python3
"""A poll returns at most ten messages of a key, but the node takes the last ten instead of the first ten. A client that
is further behind skips messages.

options: --node-count 1 --concurrency 2n --time-limit 20 --rate 1000
fails: ordered-logs
because: lost-write
"""

from collections import defaultdict

import node

LIMIT = 10
logs = defaultdict(list)
committed = {}


def poll(log, first):
    if node.WRONG:
        first = max(first, len(log) - LIMIT)
    return log[first : first + LIMIT]


for request, body in node.requests():
    if body["type"] == "send":
        log = logs[body["key"]]
        log.append([len(log), body["msg"]])
        node.reply(request, offset=len(log) - 1)
    elif body["type"] == "poll":
        node.reply(request, msgs={key: poll(logs[key], first) for key, first in body["offsets"].items()})
    elif body["type"] == "commit_offsets":
        for key, offset in body["offsets"].items():
            committed[key] = max(offset, committed.get(key, 0))
        node.reply(request)
    elif body["type"] == "list_committed_offsets":
        node.reply(request, offsets={key: committed[key] for key in body["keys"] if key in committed})
