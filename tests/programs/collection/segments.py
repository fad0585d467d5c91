"""Starts a new segment of its log without a sync of the directory."""

from disk import Log, load, numbered_files, open_log, unpack
from loads import grow_set
from net import RIGHT, serve

SEGMENT_RECORDS = 20
newest = max(map(int, numbered_files()), default=0)
log = open_log(str(newest))
items = [item for number in range(newest) for item in unpack(load(str(number)))] + log.items


def add(element):
    global newest, log
    if len(log.items) >= SEGMENT_RECORDS:
        log.close()
        newest += 1
        log = open_log(str(newest)) if RIGHT else Log(str(newest), [])
    log.add(element)
    items.append(element)


serve(grow_set(items, add))
