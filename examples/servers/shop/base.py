"""What the services and the tests share: SQL, HTTP and a log."""

import os
import urllib.request
from collections.abc import Callable
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import psycopg2

BUG = os.environ.get("BUG")
# Without these timeouts, a query would wait for hours after a power cut of the database.
DATABASE = "host=db dbname=postgres connect_timeout=2 tcp_user_timeout=3000 keepalives_idle=1 keepalives_interval=1"


def sql(text: str, **values: object) -> list[Any]:
    """Runs one transaction, and returns the first column of its last statement."""
    with closing(psycopg2.connect(DATABASE)) as db:
        db.autocommit = True
        cursor = db.cursor()
        cursor.execute(text, values)
        return [row[0] for row in cursor] if cursor.description else []


def post(url: str) -> None:
    urllib.request.urlopen(url, b"", timeout=1).close()


def log(text: str) -> None:
    print(" ".join(text.split()) + "\n", end="")


def serve(**actions: Callable[[str], None]) -> None:
    """Answers `POST /ACTION/ORDER`."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            _, action, order = self.path.split("/")
            try:
                actions[action](order)
                self.send_response_only(204)
            except psycopg2.Error as error:
                log(f"{action} of order {order} failed: {error}")
                self.send_response_only(503)
            self.end_headers()

    ThreadingHTTPServer(("0.0.0.0", 80), Handler).serve_forever()
