"""Trusts the last record of its log without a check."""

from disk import RECORD, Log, load, pack, patiently, replace, unpack
from loads import grow_set
from net import RIGHT, serve

data = load("log")
items = unpack(data) if RIGHT else [int(data[at : at + RECORD - 10]) for at in range(0, len(data), RECORD)]
patiently(replace, "log", pack(items))
serve(grow_set(items, Log("log", items).add))
