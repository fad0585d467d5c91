"""The client of the trials in real time, for the same servers in virtual time."""

import random
import sys
import time
from pathlib import Path

import splitbrain

sys.path.append(str(Path(__file__).parents[1]))
import servers
import trials


def redis_write() -> None:
    question = ("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main")
    servers.HOST, port = servers.redis_command(26379, *question, timeout=trials.TIMEOUT)
    servers.redis_command(int(port), "SET", "key", "value", timeout=trials.TIMEOUT)


def write(member: int) -> bool:
    servers.HOST = splitbrain.NODES[member]
    match sys.argv[1]:
        case "etcd":
            servers.http(2379, "POST", "/v3/kv/put", {"key": trials.KEY}, trials.TIMEOUT)
        case "consul":
            servers.http(8500, "PUT", "/v1/kv/key", "value", trials.TIMEOUT)
        case "zookeeper":
            trials.zookeeper_write(2181)
        case _:
            redis_write()
    return True


class Writer:
    def __init__(self, node: str) -> None:
        self.client = trials.Client(list(range(len(splitbrain.NODES))))

    def generate(self) -> int:
        self.client.until_done(write, time.monotonic())
        return random.getrandbits(60)


splitbrain.run(Writer)
