"""Files that survive a crash at any call. This module has no planted mistake.

After a failed sync, data and names can be readable but not on the disk, and a second sync does not store them.
So a retry repeats the write too, and a recovery writes again what it has read.
"""

import os
import time
from zlib import crc32

PAGE = 4096
RECORD = 32


def patiently(step, *arguments, **options):
    """Repeats a step until it raises no `OSError`."""
    while True:
        try:
            return step(*arguments, **options)
        except OSError:
            time.sleep(0.1)


def encode(numbers):
    return b" ".join(b"%d" % number for number in numbers)


def decode(data):
    return [int(word) for word in data.split()]


def load(path):
    """Returns the content of a file. A missing file counts as empty."""

    def read():
        try:
            with open(path, "rb", buffering=0) as file:
                return file.readall()
        except FileNotFoundError:
            return b""

    return patiently(read)


def numbered_files():
    """Returns the names that are numbers, in the order of the directory."""
    return [name for name in patiently(os.listdir) if name.isdigit()]


def open_file(path):
    return patiently(os.open, path, os.O_RDWR | os.O_CREAT, 0o644)


def remove(path):
    try:
        os.unlink(path)
    except FileNotFoundError:
        pass


def put(fd, data, at):
    while data:
        count = os.pwrite(fd, data, at)
        data, at = data[count:], at + count


def put_and_sync(fd, data, at):
    put(fd, data, at)
    os.fsync(fd)


def sync_path(path):
    fd = os.open(path, os.O_RDONLY)
    try:
        os.fsync(fd)
    finally:
        os.close(fd)


def store(path, data, sync=True):
    """Overwrites a file in place."""
    with open(path, "wb", buffering=0) as file:
        put(file.fileno(), data, 0)
        if sync:
            os.fsync(file.fileno())


def prepare(path, data, sync=True):
    """Writes the next version of a file, and returns its temporary name."""
    temporary = path + ".new"
    remove(temporary)  # After a crash in a rename, both names can belong to the same file.
    store(temporary, data, sync)
    return temporary


def replace(path, data, sync=True):
    """Replaces a file atomically. Without `sync`, only its name is synced."""
    os.rename(prepare(path, data, sync), path)
    sync_path(os.path.dirname(path) or ".")


def recover(path):
    """Returns the content of a file, after it has made the file durable."""
    data = load(path)
    patiently(replace, path, data)
    return data


def record(number, size=RECORD):
    """Returns `size` bytes: the padded number, and 10 bytes with its checksum."""
    body = b"%*d" % (size - 10, number)
    return b"%s %08x\n" % (body, crc32(body))


def pack(numbers, size=RECORD):
    return b"".join(record(number, size) for number in numbers)


def unpack(data, size=RECORD):
    """Returns the numbers before the first bad record."""
    numbers = []
    for end in range(size, len(data) + 1, size):
        body = data[end - size : end - 10]
        if data[end - 10 : end] != b" %08x\n" % crc32(body):
            break
        numbers.append(int(body))
    return numbers


class Log:
    """A file that has these items as records. After an error, the next record overwrites the failed one."""

    def __init__(self, path, items, size=RECORD):
        self.fd = open_file(path)
        self.items = items
        self.size = size
        self.end = size * len(items)

    def write(self, number):
        put(self.fd, record(number, self.size), self.end)

    def advance(self, number):
        self.items.append(number)
        self.end += self.size

    def add(self, number):
        self.write(number)
        os.fsync(self.fd)
        self.advance(number)

    def close(self):
        try:
            os.close(self.fd)
        except OSError:
            pass  # All items are synced, and Linux frees the descriptor anyway.


def open_log(path="log", size=RECORD):
    """Creates or recovers a log."""
    items = unpack(load(path), size)
    patiently(replace, path, pack(items, size))
    return Log(path, items, size)
