"""Has a segmentation fault after 8 s, which an earlier full disk must not excuse."""

import os
import time

from disk import open_log
from loads import grow_set
from net import RIGHT, serve

SIGSEGV = 11
log = open_log()
start = time.monotonic()


def add(element):
    if not RIGHT and time.monotonic() > start + 8:
        os.kill(os.getpid(), SIGSEGV)
    log.add(element)


serve(grow_set(log.items, add))
