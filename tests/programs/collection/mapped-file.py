"""Calls msync only for the page in which a record starts. Some records end in the next page."""

import mmap

from disk import PAGE, load, open_file, pack, patiently, record, replace, unpack
from loads import grow_set
from net import RIGHT, serve

SIZE = 300
CAPACITY = 512 * SIZE
items = unpack(load("records"), SIZE)
# The file has no holes, so a full disk cannot cause a SIGBUS.
patiently(replace, "records", pack(items, SIZE).ljust(CAPACITY, b"\0"))
memory = mmap.mmap(open_file("records"), CAPACITY)


def add(element):
    start = SIZE * len(items)
    end = start + SIZE
    if end > CAPACITY:
        raise OSError("the file is full")
    memory[start:end] = record(element, SIZE)
    page = start - start % PAGE
    memory.flush(page, end - page if RIGHT else min(PAGE, CAPACITY - page))
    items.append(element)


serve(grow_set(items, add))
