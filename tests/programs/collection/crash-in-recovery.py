"""Removes its log at the start, and then writes the good records again."""

from disk import Log, load, pack, patiently, remove, replace, unpack
from loads import grow_set
from net import RIGHT, serve

items = unpack(load("log"))
if items and not RIGHT:
    patiently(remove, "log")
patiently(replace, "log", pack(items))
serve(grow_set(items, Log("log", items).add))
