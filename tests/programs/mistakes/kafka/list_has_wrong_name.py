#!/usr/bin/env python3
"""The node expects the request `fetch_committed_offsets`, but clients send `list_committed_offsets`. It answers each of
them with the error "not supported".

options: --node-count 1 --concurrency 2n --time-limit 20 --rate 1000
fails: each-kind-served
because: list_committed_offsets
"""

from collections import defaultdict

import node

NOT_SUPPORTED = 10
LIST = "fetch_committed_offsets" if node.WRONG else "list_committed_offsets"
logs = defaultdict(list)
committed = {}

for request, body in node.requests():
    if body["type"] == "send":
        log = logs[body["key"]]
        log.append([len(log), body["msg"]])
        node.reply(request, offset=len(log) - 1)
    elif body["type"] == "poll":
        node.reply(request, msgs={key: logs[key][first : first + 100] for key, first in body["offsets"].items()})
    elif body["type"] == "commit_offsets":
        for key, offset in body["offsets"].items():
            committed[key] = max(offset, committed.get(key, 0))
        node.reply(request)
    elif body["type"] == LIST:
        node.reply(request, offsets={key: committed[key] for key in body["keys"] if key in committed})
    else:
        node.reply(request, type="error", code=NOT_SUPPORTED, text=f"unknown request {body['type']}")
