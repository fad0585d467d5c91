"""Answers, and then syncs."""

import os

from disk import open_log
from loads import grow_set
from net import RIGHT, serve

log = open_log()


def add_unsynced(element):
    log.write(element)
    log.advance(element)


def send(conn, data):
    conn.sendall(data)
    if not RIGHT:
        os.fsync(log.fd)


serve(grow_set(log.items, log.add if RIGHT else add_unsynced), send=send)
