"""Repeats the lost jobs of arq and Dramatiq without the simulation, with a Redis of its own on a Unix socket."""

import asyncio
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager

import arq
import dramatiq.brokers.redis
import redis

folder = tempfile.TemporaryDirectory()
SOCKET = f"{folder.name}/socket"
db = redis.Redis(unix_socket_path=SOCKET)


@contextmanager
def server() -> Iterator[subprocess.Popen[bytes]]:
    options = [
        "--port",
        "0",
        "--unixsocket",
        SOCKET,
        "--appendonly",
        "yes",
        "--appendfsync",
        "always",
    ]
    with subprocess.Popen(
        ["redis-server", *options], cwd=folder.name, stdout=subprocess.DEVNULL
    ) as process:
        try:
            time.sleep(1)
            yield process
        finally:
            process.kill()


async def with_arq() -> None:
    with server() as process:
        db.client_pause(5000, all=False)  # so that the kill comes between WATCH and EXEC
        asyncio.get_running_loop().call_later(0.5, process.kill)
        result = await arq.ArqRedis(unix_socket_path=SOCKET).enqueue_job("job")
    with server():
        print("arq: enqueue_job returned", result, "and Redis has", db.keys("arq:*"))


def with_dramatiq() -> None:
    broker = dramatiq.brokers.redis.RedisBroker(client=db)
    worker, attempts = dramatiq.Worker(broker), []

    def job() -> None:
        attempts.append(1)
        time.sleep(2)
        db.set("done", 1)

    with server():
        dramatiq.actor(job, broker=broker, min_backoff=100, max_backoff=100).send()
        worker.start()
        time.sleep(1)
    time.sleep(2)
    with server():
        time.sleep(10)
        print(
            "Dramatiq:",
            len(attempts),
            "attempt, done:",
            db.get("done"),
            "stored messages:",
            db.keys("*.msgs"),
        )
        worker.stop()


asyncio.run(with_arq())
with_dramatiq()
