"""Names its snapshots by the monotonic clock, which restarts with the machine."""

import time

from disk import decode, numbered_files, recover, replace
from loads import saved_set
from net import RIGHT, serve

names = numbered_files()
items = decode(recover(max(names, key=int))) if names else []


def save(data):
    replace(str(len(items) if RIGHT else time.monotonic_ns()), data)


serve(saved_set(items, save))
