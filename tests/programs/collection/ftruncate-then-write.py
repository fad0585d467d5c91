"""Empties its only copy with ftruncate, and then writes and syncs it."""

import os

from disk import decode, open_file, put_and_sync, recover, replace
from loads import saved_set
from net import RIGHT, serve

items = decode(recover("set"))
fd = open_file("set")


def save(data):
    if RIGHT:
        replace("set", data)
    else:
        os.ftruncate(fd, 0)
        put_and_sync(fd, data, 0)


serve(saved_set(items, save))
