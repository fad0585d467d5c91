"""Serves the records that it finds after a kill without a sync. A later power cut can take them back."""

from disk import Log, load, numbered_files, open_log, unpack
from loads import registers
from net import RIGHT, serve

logs = {int(name): open_log(name) if RIGHT else Log(name, unpack(load(name))) for name in numbered_files()}


def read(key):
    return logs[key].items[-1] if key in logs and logs[key].items else None


def write(key, value):
    if key not in logs:
        logs[key] = open_log(str(key))
    logs[key].add(value)


serve(registers(read, write))
