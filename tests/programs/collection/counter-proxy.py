"""n2 repeats a request with the same id, but n1 forgets the ids at a restart."""

import os

from disk import patiently
from loads import logged_counter
from net import NAME, RIGHT, Primary, serve

primary = Primary()


def forward(op, delta=0):
    if op == "read":
        return primary.ask(op)
    request = 1 + int.from_bytes(os.urandom(8), "big")
    patiently(primary.change, op, delta, request)
    return "ok"


serve(logged_counter(recover_ids=RIGHT) if NAME == "n1" else forward)
