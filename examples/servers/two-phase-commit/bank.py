#!/usr/bin/env python3
"""Stores each transfer in two PostgreSQL servers, with two-phase commit.

With COORDINATOR=session, SQLAlchemy's two-phase session does that. It has no log, so it cannot finish a transaction
after a failure. With COORDINATOR=logged, this program stores each decision before it acts on it, and recovers.
"""

import os
from http.server import BaseHTTPRequestHandler, HTTPServer

import sqlalchemy as sa
from sqlalchemy.orm import Session

# After a power loss, the other end of a connection is silent, so each wait needs a limit.
LIMITS = {"connect_timeout": 2, "tcp_user_timeout": 2000, "keepalives_idle": 1, "keepalives_interval": 1}
SERVERS = [
    sa.create_engine(f"postgresql+psycopg2://{host}/postgres", connect_args=LIMITS) for host in ("left", "right")
]
INSERT = "INSERT INTO transfers VALUES (:id)"
DECIDE = "INSERT INTO decisions VALUES (:id, :commits) ON CONFLICT (id) DO UPDATE SET id = :id RETURNING commits"
IS_LOGGED = os.environ["COORDINATOR"] == "logged"


def transfer_in_session(transfer: str) -> None:
    with Session(twophase=True) as session:
        for server in SERVERS:
            session.execute(sa.text(INSERT), {"id": transfer}, bind_arguments={"bind": server})
        session.commit()


def transfer_with_log(transfer: str) -> None:
    for server in SERVERS:
        with server.connect().execution_options(isolation_level="AUTOCOMMIT") as db:
            db.execute(sa.text(f"BEGIN; {INSERT}; PREPARE TRANSACTION :id"), {"id": transfer})
    if not decide(transfer, commits=True):
        raise TimeoutError("the recovery has aborted it")
    finish_prepared()


def decide(transfer: str, commits: bool) -> bool:
    """Logs a decision, unless there is one already. Returns the one that counts."""
    with SERVERS[0].begin() as db:
        return bool(db.scalar(sa.text(DECIDE), {"id": transfer, "commits": commits}))


def finish_prepared() -> None:
    """The second phase, and also the recovery. A transaction without a decision is aborted."""
    for server in SERVERS:
        with server.connect().execution_options(isolation_level="AUTOCOMMIT") as db:
            for transfer in db.scalars(sa.text("SELECT gid FROM pg_prepared_xacts")).all():
                verb = "COMMIT" if decide(transfer, commits=False) else "ROLLBACK"
                db.execute(sa.text(f"{verb} PREPARED :id"), {"id": transfer})


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        _, verb, transfer = self.path.split("/")
        status = 200
        try:
            if verb == "transfer":
                (transfer_with_log if IS_LOGGED else transfer_in_session)(transfer)
                print(f"committed transfer {transfer}", flush=True)
            elif IS_LOGGED:
                finish_prepared()
        except (sa.exc.SQLAlchemyError, TimeoutError) as error:
            print(f"transfer {transfer} failed: {type(error).__name__}: {str(error).splitlines()[0]}", flush=True)
            status = 503
        self.send_response(status)
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:
        pass


HTTPServer(("", 80), Handler).serve_forever()
