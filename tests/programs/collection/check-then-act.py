"""Reads a counter in one lock section, logs, and writes it in the next."""

import _thread

from disk import open_log, patiently
from net import RIGHT, serve

starts = open_log()
patiently(starts.add, 0)
lock = _thread.allocate_lock()
last = 0


def generate(op):
    global last
    with lock:
        mine = last + 1
        if RIGHT:
            last = mine
    print("giving out", mine, flush=True)
    with lock:
        last = max(last, mine)
    return f"{len(starts.items)}-{mine}"


serve(generate, serial=False)
