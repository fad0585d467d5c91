#!/usr/bin/env python3
"""The node drops a request as a duplicate if it has seen the `msg_id` before. But each client counts its messages from
the start, so the first `echo` has the same number as `init`.

options: --node-count 1 --time-limit 10
fails: available
because: no answer
"""

import json
import sys

import node

seen = set()
for line in sys.stdin:
    message = json.loads(line)
    identity = message["src"], message["body"]["msg_id"]
    if node.WRONG:
        identity = message["body"]["msg_id"]
    if identity in seen:
        continue
    seen.add(identity)
    if request := node.receive(line):
        node.reply(request, echo=request["body"]["echo"])
