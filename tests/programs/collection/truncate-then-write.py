"""Opens its only copy with O_TRUNC, and then writes and syncs it."""

from disk import decode, patiently, recover, replace, store, sync_path
from loads import saved_set
from net import RIGHT, serve


def save(data):
    if RIGHT:
        replace("set", data)
    else:
        patiently(store, "set", data)
        sync_path(".")


serve(saved_set(decode(recover("set")), save))
