#!/usr/bin/python3
"""A set in Redis. With the argument `sentinel`, its node names the primary. With `wait`, a replica must have each write."""

import sys

import redis
import splitbrain


class Client:
    def __init__(self, node: str) -> None:
        if "sentinel" in sys.argv:
            self.redis = redis.Sentinel([(node, 26379)], socket_timeout=1).master_for("main")
        else:
            self.redis = redis.Redis(node, socket_timeout=1)

    def add(self, element: int) -> None:
        self.redis.sadd("set", element)
        if "wait" in sys.argv and self.redis.wait(1, 300) < 1:
            raise TimeoutError("no replica has confirmed the write")

    def read(self) -> object:
        return self.redis.smembers("set")


splitbrain.run(Client)
