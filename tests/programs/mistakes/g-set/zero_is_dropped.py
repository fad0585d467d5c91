#!/usr/bin/env python3
"""One function merges the field `element` of clients and the field `elements` of peers. It tests whether `element` is
true instead of whether it exists, so it drops the element 0.

options: --time-limit 10
fails: eventual
because: lost-element
"""

import node

elements = set()


def merge(body):
    elements.update(body.get("elements", []))
    has_element = body.get("element") if node.WRONG else "element" in body
    if has_element:
        elements.add(body["element"])


def gossip():
    for peer in node.peers:
        node.send(peer, {"type": "gossip", "elements": sorted(elements)})


def handle(request, body):
    merge(body)
    if body["type"] == "add":
        node.reply(request)
    elif body["type"] == "read":
        node.reply(request, value=sorted(elements))


node.every(1, gossip)
node.serve(handle)
