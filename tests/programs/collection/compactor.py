"""Empties its log before the name of the new snapshot is synced."""

import os

from disk import Log, decode, encode, open_log, patiently, prepare, recover, replace, sync_path
from loads import grow_set
from net import RIGHT, serve

LOG_RECORDS = 15
log = open_log()
items = sorted({*decode(recover("snapshot")), *log.items})


def compact():
    os.rename(prepare("snapshot", encode(items)), "snapshot")
    if RIGHT:
        sync_path(".")
    replace("log", b"")


def add(element):
    global log
    if len(log.items) >= LOG_RECORDS:
        log.close()
        patiently(compact)
        log = Log("log", [])
    log.add(element)
    items.append(element)


serve(grow_set(items, add))
