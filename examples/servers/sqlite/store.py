#!/usr/bin/python3
"""A set in a table of SQLite, behind a port. The arguments are pragmas."""

import socket
import sqlite3
import sys

db = sqlite3.connect("set.db", isolation_level=None)
for pragma in sys.argv[1:]:
    db.execute(f"PRAGMA {pragma}")
db.execute("CREATE TABLE IF NOT EXISTS elements (element INT UNIQUE, padding BLOB)")
assert db.execute("PRAGMA integrity_check").fetchall() == [("ok",)]


def serve(link: socket.socket) -> None:
    link.settimeout(0.2)
    request = link.makefile().readline()
    if request.startswith("add ") and request.endswith("\n"):
        # Large rows let pages split.
        db.execute("INSERT OR IGNORE INTO elements VALUES (?, randomblob(1500))", [int(request.split()[1])])
        link.sendall(b"ok\n")
    elif request == "read\n":
        link.sendall(" ".join(str(row[0]) for row in db.execute("SELECT element FROM elements")).encode() + b"\n")


with socket.create_server(("", 7000)) as server:
    while True:
        try:
            with server.accept()[0] as link:
                serve(link)
        except (OSError, sqlite3.OperationalError) as error:
            print("error:", error, flush=True)
