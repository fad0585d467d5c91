#!/usr/bin/env python3
"""An ID has the node's number in its high bits and a counter in its low 12 bits. After 4096 requests, the counter runs
into the IDs of the next node.

options: --time-limit 30 --rate 1000 --node-count 3 --availability total --nemesis partition
fails: no-duplicates
because: duplicate-id
"""

import node

COUNTER_BITS = 12 if node.WRONG else 40

for counter, (request, _) in enumerate(node.requests()):
    number = sorted([node.name, *node.peers]).index(node.name)
    node.reply(request, id=(number << COUNTER_BITS) + counter)
