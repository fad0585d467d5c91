"""Measures a lease with the wall clock."""

import time

from disk import open_log
from net import RIGHT, serve

LEASE_SECONDS = 2
now = time.monotonic if RIGHT else time.time
grants = open_log()
until = now() + LEASE_SECONDS if grants.items else 0


def handle(op, token=0):
    global until
    if op == "release":
        if token == len(grants.items):
            until = 0
    elif now() >= until:
        grants.add(0)
        until = now() + LEASE_SECONDS
        return len(grants.items)
    return 0


serve(handle)
