#!/usr/bin/env python3
"""The node keeps one signed total for each node, and merges two totals by taking the larger one. This works for a
counter that only grows, but it undoes subtractions.

options: --time-limit 20 --rate 10
fails: eventual
because: not-converged
"""

import node

entries = {}  # For each node, the number of its additions and their total.


def rank(entry):
    additions, total = entry
    return total if node.WRONG else additions


def gossip():
    for peer in node.peers:
        node.send(peer, {"type": "gossip", "entries": entries})


def handle(request, body):
    if body["type"] == "add":
        additions, total = entries.get(node.name, [0, 0])
        entries[node.name] = [additions + 1, total + body["delta"]]
        node.reply(request)
    elif body["type"] == "read":
        node.reply(request, value=sum(total for _, total in entries.values()))
    elif body["type"] == "gossip":
        for name, entry in body["entries"].items():
            entries[name] = max(entries.get(name, entry), entry, key=rank)


node.every(1, gossip)
node.serve(handle)
