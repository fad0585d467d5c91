#!/usr/bin/env python3
"""Stores the steps of each order. `POST /STEP/ORDER` adds one, and `GET /` lists all."""

import os
import sqlite3
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Lock

# A charge that has timed out can still arrive after its refund. A fence refuses it then.
HAS_FENCE = os.environ["REFUND"] == "fenced"

db = sqlite3.connect("ledger.db", isolation_level=None, check_same_thread=False)
db.executescript("""
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = FULL;
    CREATE TABLE IF NOT EXISTS steps (id, step, UNIQUE (id, step));
""")
lock = Lock()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        _, step, order = self.path.split("/")
        with lock:
            is_refunded = db.execute("SELECT 1 FROM steps WHERE id = ? AND step = 'refund'", [order]).fetchall()
            if step == "refund":
                db.execute("DELETE FROM steps WHERE id = ? AND step = 'charge'", [order])
            if not (step == "charge" and is_refunded and HAS_FENCE):
                db.execute("INSERT OR IGNORE INTO steps VALUES (?, ?)", [order, step])
        print(f"{step} order {order}", flush=True)
        self.send_response(200)
        self.end_headers()

    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        with lock:
            rows = db.execute("SELECT * FROM steps").fetchall()
        self.wfile.write("".join(f"{order} {step}\n" for order, step in rows).encode())

    def log_message(self, format: str, *args: object) -> None:
        pass


ThreadingHTTPServer(("", 80), Handler).serve_forever()
