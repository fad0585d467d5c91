#!/usr/bin/env python3
"""An ID consists of the node's name and the time in milliseconds. Two requests to one node in the same millisecond get
the same ID.

options: --time-limit 30 --rate 1000 --node-count 3 --availability total --nemesis partition
fails: no-duplicates
because: duplicate-id
"""

import time

import node

for sequence, (request, _) in enumerate(node.requests()):
    parts = [node.name, time.time_ns() // 1_000_000]
    if not node.WRONG:
        parts.append(sequence)
    node.reply(request, id="-".join(map(str, parts)))
