#!/usr/bin/python3
"""A job adds a number to a set. `QUEUE` names the library. This is a client, or with `work` a worker."""

import os
import sys
import threading
from typing import Any

import redis
import splitbrain

QUEUE = os.environ["QUEUE"]
db = redis.Redis("redis", socket_timeout=2)


def job(element: int) -> None:
    print("starting", element)
    db.sadd("done", element)


class Client:
    def __init__(self, node: str) -> None:
        pass

    def read(self) -> Any:
        return db.smembers("done")


class Arq(Client):
    async def add(self, element: int) -> None:
        pool = arq.ArqRedis(host="redis", socket_timeout=2)
        try:
            if await pool.enqueue_job("job", element) is None and "trusting" not in sys.argv:
                raise ConnectionError("arq has hidden a lost connection")
        finally:
            await pool.aclose()

    def work(self) -> None:
        async def run(context: object, element: int) -> None:
            try:
                job(element)
            except redis.RedisError as error:
                raise arq.Retry(1) from error

        pool = arq.ArqRedis(host="redis", socket_timeout=2)
        arq.Worker([arq.func(run, name="job", timeout=10, max_tries=1000)], redis_pool=pool).run()


class Dramatiq(Client):
    def add(self, element: int) -> None:
        actor.send(element)

    def work(self) -> None:
        dramatiq.Worker(actor.broker, worker_threads=2).start()
        threading.Event().wait()


class Rq(Client):
    def add(self, element: int) -> None:
        rq.Queue(connection=db).enqueue(
            "__main__.job", element, job_timeout=10, retry=rq.Retry(1000)
        )

    def work(self) -> None:
        worker = rq.SimpleWorker(
            ["default"], connection=redis.Redis("redis"), worker_ttl=20, maintenance_interval=5
        )
        worker.work()


if QUEUE == "arq":
    import arq
elif QUEUE == "rq":
    import rq
else:
    import dramatiq.brokers.redis

    # By default, it looks for the jobs of dead workers only in one call of a thousand.
    broker = dramatiq.brokers.redis.RedisBroker(
        client=db, maintenance_chance=1_000_000, heartbeat_timeout=5000
    )
    actor = dramatiq.actor(job, broker=broker, min_backoff=500, max_backoff=2000, max_retries=1000)

library: Any = {"arq": Arq, "dramatiq": Dramatiq, "rq": Rq}[QUEUE]
if "work" in sys.argv:
    print("working")
    library("redis").work()
else:
    splitbrain.run(library)
