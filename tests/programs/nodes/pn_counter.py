#!/usr/bin/env python3
"""Counts increments and decrements apart, and sends both totals to all other nodes once a second. A timer thread.

`wrong`: the node keeps one total for both. The other nodes keep the largest total, so they miss decrements.
"""

import node

own = [0, 0]  # Added and subtracted.
others = {}


def gossip():
    for peer in node.peers:
        node.send(peer, {"type": "gossip", "totals": own})


node.every(1, gossip)
for request, body in node.requests():
    with node.lock:
        if body["type"] == "add":
            if body["delta"] >= 0 or node.WRONG:
                own[0] += body["delta"]
            else:
                own[1] -= body["delta"]
            node.reply(request)
        elif body["type"] == "read":
            node.reply(request, value=sum(added - subtracted for added, subtracted in [own, *others.values()]))
        elif body["type"] == "gossip":
            others[request["src"]] = list(map(max, others.get(request["src"], [0, 0]), body["totals"]))
