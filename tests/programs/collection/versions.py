"""Keeps the value with the latest time of the wall clock, which can go back."""

import time

from disk import decode, encode, numbered_files, recover, replace
from loads import registers
from net import RIGHT, serve

newest = {int(name): decode(recover(name)) for name in numbered_files()}


def read(key):
    return newest[key][1] if key in newest else None


def write(key, value):
    previous = newest[key][0] if key in newest else 0
    stamp = max(time.time_ns(), previous) if RIGHT else time.time_ns()
    if stamp >= previous:
        replace(str(key), encode([stamp, value]))
        newest[key] = [stamp, value]


serve(registers(read, write))
