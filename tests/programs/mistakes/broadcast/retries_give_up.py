#!/usr/bin/env python3
"""The node repeats a value once a second, but gives up after ten attempts. A partition of more than nine seconds can
outlast all of them.

options: --node-count 5 --time-limit 20 --rate 10 --nemesis partition
fails: eventual
because: lost-element
"""

from collections import defaultdict

import node

MAX_ATTEMPTS = 10
values = set()
attempts = defaultdict(dict)  # For each peer and each value that it may lack, the number of attempts so far.


def gossip():
    for peer, counts in attempts.items():
        if counts:
            node.send(peer, {"type": "gossip", "messages": list(counts)})
        for value in list(counts):
            counts[value] += 1
            if node.WRONG and counts[value] == MAX_ATTEMPTS:
                del counts[value]


def handle(request, body):
    if body["type"] == "topology":
        node.reply(request)
    elif body["type"] == "broadcast":
        values.add(body["message"])
        for peer in node.peers:
            attempts[peer][body["message"]] = 0
        node.reply(request)
    elif body["type"] == "read":
        node.reply(request, messages=sorted(values))
    elif body["type"] == "gossip":
        values.update(body["messages"])
        node.send(request["src"], {"type": "gossip_ok", "messages": body["messages"]})
    elif body["type"] == "gossip_ok":
        for value in body["messages"]:
            attempts[request["src"]].pop(value, None)


node.every(1, gossip)
node.serve(handle)
