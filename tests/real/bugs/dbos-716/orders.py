"""Each request enqueues a workflow with one slow step."""

import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from dbos import DBOS
from sqlalchemy.exc import DBAPIError

# Without keepalive, a query waits forever after a power cut of the database.
URL = "postgresql://postgres@db/postgres?keepalives_idle=3&keepalives_interval=1"


def ship() -> None:
    time.sleep(2)


def order() -> None:
    step()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        queue.enqueue(workflow)
        self.send_response(204)
        self.end_headers()


DBOS(config={"name": "orders", "system_database_url": URL, "run_admin_server": False})
step = DBOS.step()(ship)
workflow = DBOS.workflow()(order)
DBOS.launch()
# An exit would lead to another recovery, and so hide a failed one.
while True:
    try:
        queue = DBOS.register_queue("orders")
        break
    except DBAPIError:
        time.sleep(1)
ThreadingHTTPServer(("", 80), Handler).serve_forever()
