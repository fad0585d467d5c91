#!/usr/bin/env python3
"""When a peer acknowledges a batch, the node clears everything that waits for this peer. This includes values that
arrived while the batch was on its way.

options: --time-limit 20 --rate 100
fails: eventual
because: lost-element
"""

from collections import defaultdict

import node

values = set()
pending = defaultdict(set)  # For each peer, the values that it may lack.


def gossip():
    for peer, batch in pending.items():
        if batch:
            node.send(peer, {"type": "gossip", "messages": sorted(batch)})


def handle(request, body):
    if body["type"] == "topology":
        node.reply(request)
    elif body["type"] == "broadcast":
        values.add(body["message"])
        for peer in node.peers:
            pending[peer].add(body["message"])
        node.reply(request)
    elif body["type"] == "read":
        node.reply(request, messages=sorted(values))
    elif body["type"] == "gossip":
        values.update(body["messages"])
        node.send(request["src"], {"type": "gossip_ok", "messages": body["messages"]})
    elif body["type"] == "gossip_ok":
        if node.WRONG:
            pending[request["src"]].clear()
        else:
            pending[request["src"]].difference_update(body["messages"])


node.every(0.2, gossip)
node.serve(handle)
