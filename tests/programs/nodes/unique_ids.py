#!/usr/bin/env python3
"""Uses a timestamp from lin-tso as each ID. Plain loop.

`wrong`: the node asks for one timestamp and then counts on by itself, so the IDs of two nodes overlap.
"""

from functools import partial

import node

last = None


def answer(request, timestamp):
    global last
    last = timestamp["ts"]
    node.reply(request, id=last)


for request, _ in node.requests():
    if node.WRONG and last is not None:
        last += 1
        node.reply(request, id=last)
    else:
        node.ask("lin-tso", {"type": "ts"}, partial(answer, request))
