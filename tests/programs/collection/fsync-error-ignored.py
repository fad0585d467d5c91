"""Logs an error of fsync, and confirms the write."""

import os

from disk import open_log
from loads import grow_set
from net import RIGHT, serve

log = open_log()


def add(element):
    log.write(element)
    try:
        os.fsync(log.fd)
    except OSError as error:
        print("fsync:", error, flush=True)
        if RIGHT:
            raise
    log.advance(element)


serve(grow_set(log.items, add))
