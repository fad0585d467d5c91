#!/usr/bin/env python3
"""The node remembers the highest element that each peer has acknowledged, and sends only higher ones. But a node can
learn a low element after a high one, so this element stays behind if its first node is cut off for a while.

options: --time-limit 30 --rate 10 --nemesis partition
fails: eventual
because: lost-element
"""

from collections import defaultdict

import node

elements = set()
known = defaultdict(set)  # For each peer, the elements that it has acknowledged or sent.


def gossip():
    for peer in node.peers:
        missing = elements - known[peer]
        if node.WRONG and known[peer]:
            highest = max(known[peer])
            missing = {element for element in missing if element > highest}
        if missing:
            node.send(peer, {"type": "gossip", "elements": sorted(missing)})


def handle(request, body):
    if body["type"] == "add":
        elements.add(body["element"])
        gossip()
        node.reply(request)
    elif body["type"] == "read":
        node.reply(request, value=sorted(elements))
    else:
        elements.update(body["elements"])
        known[request["src"]].update(body["elements"])
        if body["type"] == "gossip":
            node.send(request["src"], {"type": "gossip_ok", "elements": body["elements"]})


node.every(1, gossip)
node.serve(handle)
