"""Syncs an unchanged file after a rename, instead of the directory."""

import os

from disk import decode, open_file, prepare, recover, sync_path
from loads import saved_set
from net import RIGHT, serve

other = open_file("lock")


def save(data):
    os.rename(prepare("set", data), "set")
    if RIGHT:
        sync_path(".")
    else:
        os.fsync(other)


serve(saved_set(decode(recover("set")), save))
