"""Does not sync the file of one key. After a power cut, each request for this key fails."""

from disk import encode, numbered_files, recover, replace
from loads import registers
from net import RIGHT, serve

files = {int(name): recover(name) for name in numbered_files()}


def read(key):
    if key not in files:
        return None
    if not files[key]:
        raise OSError(f"the file of key {key} is damaged")
    return int(files[key])


def write(key, value):
    data = encode([value])
    replace(str(key), data, sync=RIGHT or key != 1)
    files[key] = data


serve(registers(read, write))
