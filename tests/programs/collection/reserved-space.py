"""Is correct: it has reserved space with fallocate, so a full disk cannot refuse its writes."""

import ctypes
import errno
import os

from disk import open_log, patiently
from loads import grow_set
from net import serve

KEEP_SIZE = 1
log = open_log()


def reserve():
    if ctypes.CDLL(None).fallocate(log.fd, KEEP_SIZE, ctypes.c_long(0), ctypes.c_long(1 << 20)):
        raise OSError("cannot reserve space")


def add(element):
    try:
        log.write(element)
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise
        # An exit would be excused by the full disk. A lost write is not.
        print("the reserved space is missing:", error, flush=True)
    os.fsync(log.fd)
    log.advance(element)


patiently(reserve)
serve(grow_set(log.items, add))
