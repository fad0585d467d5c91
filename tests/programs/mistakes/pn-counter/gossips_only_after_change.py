#!/usr/bin/env python3
"""The node sends its totals only if they have changed since the last round. If a partition drops its last change, no
later message repairs the loss.

options: --time-limit 30 --rate 10 --nemesis partition
fails: eventual
because: not-converged
"""

import node

own = [0, 0]  # Added and subtracted.
last_sent = [0, 0]
others = {}


def gossip():
    if node.WRONG and own == last_sent:
        return
    last_sent[:] = own
    for peer in node.peers:
        node.send(peer, {"type": "gossip", "totals": own})


def handle(request, body):
    if body["type"] == "add":
        own[0 if body["delta"] >= 0 else 1] += abs(body["delta"])
        node.reply(request)
    elif body["type"] == "read":
        node.reply(request, value=sum(added - subtracted for added, subtracted in [own, *others.values()]))
    elif body["type"] == "gossip":
        others[request["src"]] = list(map(max, others.get(request["src"], [0, 0]), body["totals"]))


node.every(0.5, gossip)
node.serve(handle)
