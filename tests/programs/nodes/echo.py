#!/usr/bin/env python3
"""Returns each payload. Plain loop.

`wrong`: the node reuses the fields of its first reply, so it always returns the first payload.
"""

import node

fields = {}
for request, body in node.requests():
    if not (node.WRONG and fields):
        fields = {"echo": body["echo"]}
    node.reply(request, **fields)
