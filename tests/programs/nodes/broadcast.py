#!/usr/bin/env python3
"""Sends new values to its neighbours in batches, until they acknowledge them. A timer thread.

`wrong`: the node passes on only the values from its clients, so a value travels one hop. This shows in every
topology with two nodes that are not neighbours.
"""

import node

values = set()
unacknowledged = {}  # For each neighbour, the values that it may lack.


def learn(batch, sender):
    new = set(batch) - values
    values.update(new)
    if node.WRONG and sender in node.peers:
        return
    for neighbour, pending in unacknowledged.items():
        if neighbour != sender:
            pending.update(new)


def gossip():
    for neighbour, pending in unacknowledged.items():
        if pending:
            node.send(neighbour, {"type": "gossip", "messages": sorted(pending)})


node.every(0.25, gossip)
for request, body in node.requests():
    sender = request["src"]
    with node.lock:
        if body["type"] == "topology":
            unacknowledged = {neighbour: set(values) for neighbour in body["topology"][node.name]}
            node.reply(request)
        elif body["type"] == "broadcast":
            learn([body["message"]], sender)
            node.reply(request)
        elif body["type"] == "read":
            node.reply(request, messages=sorted(values))
        elif body["type"] == "gossip":
            learn(body["messages"], sender)
            node.send(sender, {"type": "gossip_ok", "messages": body["messages"]})
        elif body["type"] == "gossip_ok":
            unacknowledged.get(sender, set()).difference_update(body["messages"])
