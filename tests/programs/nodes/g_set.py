#!/usr/bin/env python3
"""Sends its whole set to all other nodes once a second. A timer thread.

`wrong`: a received set replaces the node's own set, so recent elements are lost.
"""

import node

elements = set()


def gossip():
    for peer in node.peers:
        node.send(peer, {"type": "gossip", "elements": sorted(elements)})


node.every(1, gossip)
for request, body in node.requests():
    with node.lock:
        if body["type"] == "add":
            elements.add(body["element"])
            node.reply(request)
        elif body["type"] == "read":
            node.reply(request, value=sorted(elements))
        elif body["type"] == "gossip":
            if node.WRONG:
                elements.clear()
            elements.update(body["elements"])
