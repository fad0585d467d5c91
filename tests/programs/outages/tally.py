"""A counter with a journal. The wrong server updates its total without a lock. A restart computes it anew."""

import os
import sys

from wire import RIGHT, ROLE, Journal, Lock, ask, serve

if ROLE == "check":
    sys.exit(0 if ask("n1", "AUDIT") == "0" else "the total differs from the journal")

journal, lock = Journal(), Lock()
total = sum(map(int, journal.lines))


def handle(command, delta=None):
    global total
    if command == "SUM":
        return sum(map(int, journal.lines))
    if command == "AUDIT":
        return total - sum(map(int, journal.lines))
    with lock if RIGHT else Lock():
        before = total
        os.write(1, b"the total was %d\n" % before)
        total = before + int(delta)
    journal.add(delta)
    return "ok"


serve(handle)
