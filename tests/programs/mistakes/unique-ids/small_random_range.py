#!/usr/bin/env python3
"""An ID is a random number of at most eight digits. This looks like enough, but some ten thousand IDs probably contain
a pair.

options: --time-limit 30 --rate 1000 --node-count 3 --availability total --nemesis partition
fails: no-duplicates
because: duplicate-id
"""

import random

import node

LIMIT = 10**8 if node.WRONG else 2**128

for request, _ in node.requests():
    node.reply(request, id=str(random.randrange(LIMIT)))
