"""Removes the old file before it renames the new one."""

import os

from disk import decode, prepare, recover, remove, sync_path
from loads import saved_set
from net import RIGHT, serve


def save(data):
    temporary = prepare("set", data)
    if not RIGHT:
        remove("set")
    os.rename(temporary, "set")
    sync_path(".")


serve(saved_set(decode(recover("set")), save))
