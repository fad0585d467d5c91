#!/usr/bin/env python3
"""To keep its messages small, the node sends its neighbours only the 32 values that it learned last. During a long
partition, older values leave this window before they reach the other side.

options: --node-count 5 --time-limit 20 --rate 10 --nemesis partition
fails: eventual
because: lost-element
"""

import node

WINDOW = 32
values = {}  # The keys are the values, in the order in which the node learned them.
neighbours = []


def gossip():
    batch = list(values)
    if node.WRONG:
        batch = batch[-WINDOW:]
    for neighbour in neighbours:
        node.send(neighbour, {"type": "gossip", "messages": batch})


def handle(request, body):
    if body["type"] == "topology":
        neighbours[:] = body["topology"][node.name]
        node.reply(request)
    elif body["type"] == "broadcast":
        values[body["message"]] = None
        node.reply(request)
    elif body["type"] == "read":
        node.reply(request, messages=list(values))
    elif body["type"] == "gossip":
        values.update(dict.fromkeys(body["messages"]))


node.every(0.3, gossip)
node.serve(handle)
