#!/usr/bin/env python3
"""The node sends each addition to its peers at once, and a timer repeats all that are not yet acknowledged. The peers
count each copy, so an addition counts twice if its acknowledgement is late or lost.

options: --node-count 3 --rate 100 --time-limit 20 --nemesis partition
fails: eventual
because: out-of-bounds
"""

import itertools
from collections import defaultdict

import node

total = 0
numbers = itertools.count()
pending = defaultdict(dict)  # For each peer, the additions that it has not acknowledged, by their number.
counted = set()


def repeat():
    for peer, additions in pending.items():
        if additions:
            node.send(peer, {"type": "replicate", "additions": list(additions.items())})


def handle(request, body):
    global total
    sender = request["src"]
    if body["type"] == "add":
        total += body["delta"]
        number = next(numbers)
        for peer in node.peers:
            pending[peer][number] = body["delta"]
            node.send(peer, {"type": "replicate", "additions": [[number, body["delta"]]]})
        node.reply(request)
    elif body["type"] == "read":
        node.reply(request, value=total)
    elif body["type"] == "replicate":
        for number, delta in body["additions"]:
            if node.WRONG or (sender, number) not in counted:
                total += delta
            counted.add((sender, number))
        node.send(sender, {"type": "replicate_ok", "numbers": [number for number, _ in body["additions"]]})
    elif body["type"] == "replicate_ok":
        for number in body["numbers"]:
            pending[sender].pop(number, None)


node.every(0.1, repeat)
node.serve(handle)
