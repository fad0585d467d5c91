#!/usr/bin/python3
"""A set in an embedded store, behind a port. The argument names the store. Each addition is a synced commit."""

import os
import socket
import sys
from collections.abc import Callable, Iterable

Store = tuple[Callable[[bytes], object], Callable[[], Iterable[bytes]]]


def open_lmdb() -> Store:
    import lmdb

    db = lmdb.open("db", map_size=64 << 20)

    def add(element: bytes) -> None:
        with db.begin(write=True) as transaction:
            transaction.put(element, os.urandom(1500))

    def read() -> list[bytes]:
        with db.begin() as transaction:
            return [key for key, _ in transaction.cursor()]

    return add, read


def open_rocksdb() -> Store:
    import rocksdict

    options, synced = rocksdict.Options(raw_mode=True), rocksdict.WriteOptions()
    options.set_write_buffer_size(64 << 10)
    synced.sync = True
    db = rocksdict.Rdict("db", options)
    return lambda element: db.put(element, os.urandom(4000), synced), db.keys


def open_duckdb() -> Store:
    import duckdb

    db = duckdb.connect("db", config={"checkpoint_threshold": "2KB", "threads": 1})
    db.execute("CREATE TABLE IF NOT EXISTS elements (element INT)")
    return (
        lambda element: db.execute(f"INSERT INTO elements VALUES ({int(element)})"),
        lambda: [b"%d" % row for row in db.execute("FROM elements").fetchall()],
    )


add, read = {"lmdb": open_lmdb, "rocksdb": open_rocksdb, "duckdb": open_duckdb}[sys.argv[1]]()
if "create" in sys.argv:
    sys.exit()
with socket.create_server(("", 7000)) as server:
    while True:
        try:
            with server.accept()[0] as link:
                link.settimeout(0.2)
                request = link.makefile("rb").readline()
                if request.startswith(b"add ") and request.endswith(b"\n"):
                    add(request.split()[1])
                    link.sendall(b"ok\n")
                elif request == b"read\n":
                    link.sendall(b" ".join(read()) + b"\n")
        except (ConnectionError, TimeoutError):
            pass
