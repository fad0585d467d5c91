"""Stores a snapshot and then empties the log. A crash between them counts the log twice."""

from disk import Log, decode, encode, open_log, patiently, recover, replace, store
from net import RIGHT, serve

total, era = decode(recover("snapshot")) or (0, 0)
log = open_log(f"log{era}" if RIGHT else "log")


def compact():
    global total, era, log
    total, era = total + sum(log.items), era + 1
    patiently(replace, "snapshot", encode([total, era]))
    log.close()
    if RIGHT:
        log = open_log(f"log{era}")
    else:
        patiently(store, "log", b"")
        log = Log("log", [])


def handle(op, delta=0):
    if op == "read":
        return total + sum(log.items)
    log.add(delta)
    if len(log.items) >= 10:
        compact()
    return "ok"


serve(handle)
