"""Starts PostgreSQL on loopback, and records random transactions at three isolation levels."""

import argparse
import itertools
import os
import random
import secrets
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any, TextIO

import psycopg

from recorder import Failed, record

LEVELS = ["read committed", "repeatable read", "serializable"]
CLIENTS = 8
WRITE = "INSERT INTO registers VALUES (%s, %s) ON CONFLICT (k) DO UPDATE SET v = EXCLUDED.v"
READ = "SELECT v FROM registers WHERE k = %s"

Steps = list[tuple[str, int, int | None]]


def program(name: str) -> str:
    """Debian keeps the programs of the server outside of the PATH."""
    found = shutil.which(name) or max(Path("/usr/lib/postgresql").glob(f"*/bin/{name}"), default="")
    return str(found) or sys.exit(f"cannot find {name}; install the package postgresql")


@contextmanager
def server() -> Iterator[str]:
    """Runs a server in a temporary folder, and yields its address."""
    user = "postgres" if os.geteuid() == 0 else None  # PostgreSQL refuses to run as root.
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    with tempfile.TemporaryDirectory() as folder:
        password = secrets.token_hex()
        Path(folder, "password").write_text(password)
        if user:
            shutil.chown(folder, user)
        run = partial(subprocess.run, check=True, cwd=folder, user=user, stdout=subprocess.DEVNULL)
        run([program("initdb"), "-N", "-U", "test", "-A", "password", "--pwfile=password", "data"])
        options = f"-h 127.0.0.1 -p {port} -k '' -F -c deadlock_timeout=10ms"
        run([program("pg_ctl"), "start", "-D", "data", "-l", "log", "-o", options])
        try:
            yield f"host=127.0.0.1 port={port} user=test password={password} dbname=postgres"
        finally:
            run([program("pg_ctl"), "stop", "-D", "data", "-m", "immediate"])


def draw(keys: int, values: Iterator[int]) -> Steps:
    """Up to four keys are read, written, or read and then written. Each value is written once."""
    steps: Steps = []
    for key in random.sample(range(keys), random.randint(1, min(4, keys))):
        for kind in random.choice(["r", "r", "w", "rw"]):
            steps.append((kind, key, next(values) if kind == "w" else None))
    return steps


def execute(connection: psycopg.Connection[Any], level: str, steps: Steps) -> Steps:
    """Runs one transaction, and returns its steps with the values that it read."""
    done: Steps = []
    try:
        connection.execute(f"BEGIN ISOLATION LEVEL {level}")
        for kind, key, value in steps:
            if kind == "w":
                connection.execute(WRITE, (key, value))
            else:
                row = connection.execute(READ, (key,)).fetchone()
                value = row[0] if row else None
            done.append((kind, key, value))
        connection.execute("COMMIT")
    except (psycopg.errors.SerializationFailure, psycopg.errors.DeadlockDetected) as error:
        connection.execute("ROLLBACK")
        raise Failed from error
    return done


def client(address: str, level: str, file: TextIO, number: int, work: list[Steps]) -> None:
    with psycopg.connect(address, autocommit=True) as connection:
        for steps in work:
            record(file, number, "txn", None, steps, partial(execute, connection, level, steps))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="where to write the three histories")
    parser.add_argument("--transactions", type=int, default=2000, help="for each level")
    parser.add_argument("--keys", type=int, default=20, help="fewer keys give more conflicts")
    args = parser.parse_args()
    args.folder.mkdir(parents=True, exist_ok=True)
    with server() as address, psycopg.connect(address, autocommit=True) as setup:
        setup.execute("CREATE TABLE registers (k int PRIMARY KEY, v bigint)")
        for level in LEVELS:
            setup.execute("TRUNCATE registers")
            values = itertools.count(1)
            work = [draw(args.keys, values) for _ in range(args.transactions)]
            shares = [work[number::CLIENTS] for number in range(CLIENTS)]
            path = args.folder / f"{level.replace(' ', '-')}.jsonl"
            with path.open("w") as file, ThreadPoolExecutor(CLIENTS) as threads:
                list(threads.map(partial(client, address, level, file), range(CLIENTS), shares))
            print(f"recorded {path}", flush=True)


if __name__ == "__main__":
    main()
