"""Ignores the count that write returns."""

import os

from disk import open_log, put, record
from loads import grow_set
from net import RIGHT, serve

log = open_log(size=3000)


def add(element):
    write = put if RIGHT else os.pwrite
    write(log.fd, record(element, log.size), log.end)
    os.fsync(log.fd)
    log.advance(element)


serve(grow_set(log.items, add))
