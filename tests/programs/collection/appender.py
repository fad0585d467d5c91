"""Appends behind a torn record. The next recovery stops at that record, and loses the later ones."""

from disk import Log, recover, unpack
from loads import grow_set
from net import RIGHT, serve

SIZE = 700
data = recover("log")
log = Log("log", unpack(data, SIZE), SIZE)
if not RIGHT:
    log.end = len(data)
serve(grow_set(log.items, log.add))
