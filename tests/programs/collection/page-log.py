"""Repeats a failed fsync without the write. Linux has marked the page as clean, and stores nothing."""

import os

from disk import PAGE, open_log, patiently
from loads import grow_set
from net import RIGHT, serve

log = open_log(size=PAGE)


def add(element):
    if RIGHT:
        patiently(log.add, element)
    else:
        patiently(log.write, element)
        patiently(os.fsync, log.fd)
        log.advance(element)


serve(grow_set(log.items, add))
