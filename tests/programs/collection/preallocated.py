"""Stores a record and the header that counts it with one sync, so the header can reach the disk alone."""

import os
import sys

from disk import PAGE, RECORD, open_file, patiently, put, put_and_sync, record, recover, unpack
from loads import grow_set
from net import RIGHT, serve

# The first two pages take turns as the header, so one of them is always complete.
BODY = 2 * PAGE
data = recover("store")
count = max(unpack(data[:RECORD]) + unpack(data[PAGE : PAGE + RECORD]), default=0)
items = unpack(data[BODY:])[:count]
if len(items) < count:
    sys.exit(f"the store is damaged: it has {len(items)} of {count} records")
fd = open_file("store")
patiently(os.posix_fallocate, fd, 0, 8 * PAGE)


def commit(element):
    put(fd, record(element), BODY + RECORD * len(items))
    if RIGHT:
        os.fsync(fd)
    put_and_sync(fd, record(len(items) + 1), len(items) % 2 * PAGE)
    items.append(element)


serve(grow_set(items, lambda element: patiently(commit, element)))
