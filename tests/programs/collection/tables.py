"""Moves a full log into a table, and lists the table in its manifest before it syncs the table."""

from disk import encode, load, open_log, pack, patiently, recover, remove, replace, sync_path, unpack
from loads import grow_set
from net import RIGHT, serve

TABLE_RECORDS = 25
tables = int(recover("manifest") or 0)
log = open_log(f"log{tables}")
items = [item for number in range(tables) for item in unpack(load(f"table{number}"))] + log.items


def flush():
    global tables, log
    table = f"table{tables}"
    patiently(replace, table, pack(log.items), sync=RIGHT)
    patiently(replace, "manifest", encode([tables + 1]))
    if not RIGHT:
        patiently(sync_path, table)
    log.close()
    patiently(remove, f"log{tables}")
    tables += 1
    log = open_log(f"log{tables}")


def add(element):
    if len(log.items) >= TABLE_RECORDS:
        flush()
    log.add(element)
    items.append(element)


serve(grow_set(items, add))
