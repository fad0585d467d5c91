#!/usr/bin/env python3
"""The node keeps a log as a JSON object, whose keys are the offsets as text. A poll sorts these keys as text, so offset
10 comes before offset 9.

options: --node-count 1 --concurrency 2n --time-limit 20 --rate 1000
fails: ordered-logs
because: nonmonotonic-poll
"""

from collections import defaultdict

import node

logs = defaultdict(dict)
committed = {}


def poll(log, first):
    offsets = [str(offset) for offset in range(first, min(len(log), first + 100))]
    offsets.sort(key=str if node.WRONG else int)
    return [[int(offset), log[offset]] for offset in offsets]


for request, body in node.requests():
    if body["type"] == "send":
        log = logs[body["key"]]
        log[str(len(log))] = body["msg"]
        node.reply(request, offset=len(log) - 1)
    elif body["type"] == "poll":
        node.reply(request, msgs={key: poll(logs[key], first) for key, first in body["offsets"].items()})
    elif body["type"] == "commit_offsets":
        for key, offset in body["offsets"].items():
            committed[key] = max(offset, committed.get(key, 0))
        node.reply(request)
    elif body["type"] == "list_committed_offsets":
        node.reply(request, offsets={key: committed[key] for key in body["keys"] if key in committed})
