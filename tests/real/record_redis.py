"""Sends seeded random lock operations to a real Redis server, and records its answers.

protocols/tests/it/recorded_redis.rs replays the file on the model.
"""

import argparse
import json
import random
import time
from collections.abc import Iterator
from pathlib import Path

import servers

KEY = "lock"
IF_OWNER = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call({}) else return 0 end"
EXTEND = IF_OWNER.format("'pexpire', KEYS[1], ARGV[2]")
RELEASE = IF_OWNER.format("'del', KEYS[1]")
WEIGHTS = {"set": 6, "extend": 6, "release": 3, "del": 1, "get": 4}
# The expiry of each owner in milliseconds. An owner is a client and the number of its attempt.
EXPIRIES = {(0, 1): 30, (0, 2): 50, (1, 1): 80, (2, 1): 120}
# Redis keeps times in whole milliseconds.
MARGIN = 0.002


def command(op: str, owner: tuple[int, int]) -> tuple[str | int, ...]:
    value, expiry = f"{owner[0]}.{owner[1]}", EXPIRIES[owner]
    commands: dict[str, tuple[str | int, ...]] = {
        "set": ("SET", KEY, value, "NX", "PX", expiry),
        "extend": ("EVAL", EXTEND, 1, KEY, value, expiry),
        "release": ("EVAL", RELEASE, 1, KEY, value),
        "del": ("DEL", KEY),
        "get": ("GET", KEY),
    }
    return commands[op]


def sleep_until(moment: float) -> None:
    time.sleep(max(0.0, moment - time.time()))


def operations(port: int, rng: random.Random) -> Iterator[dict[str, object]]:
    """Yields only operations that certainly ran before or after the end of the key."""
    start = time.time()
    earliest_end = latest_end = 0.0
    while True:
        op = rng.choices(list(WEIGHTS), list(WEIGHTS.values()))[0]
        owner = rng.choice(list(EXPIRIES))
        if rng.random() < 0.15:
            time.sleep(rng.uniform(0.005, 0.06))
        if time.time() + 2 * MARGIN > earliest_end:
            sleep_until(latest_end + MARGIN)
        sent = time.time()
        answer = servers.redis_command(port, *command(op, owner))
        received = time.time()
        if sent <= latest_end and received >= earliest_end:
            # The machine was slow. After the longest expiry, this operation has left no trace.
            sleep_until(received + max(EXPIRIES.values()) / 1000 + 2 * MARGIN)
            continue
        if answer and op in ("set", "extend"):
            expiry = EXPIRIES[owner] / 1000
            earliest_end, latest_end = sent + expiry - MARGIN, received + expiry + MARGIN
        line: dict[str, object] = {"us": round((sent - start) * 1e6), "op": op}
        if op not in ("del", "get"):
            line |= {"client": owner[0], "attempt": owner[1]}
        if op == "set":
            line["px"] = EXPIRIES[owner]
        yield line | {"answer": answer}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--operations", type=int, default=10_000)
    parser.add_argument("output", type=Path)
    arguments = parser.parse_args()
    with servers.redis() as cluster:
        stream = operations(cluster.ports[0], random.Random(arguments.seed))
        lines: list[object] = [
            {"product": "redis", "version": cluster.version, "seed": arguments.seed}
        ]
        lines += [next(stream) for _ in range(arguments.operations)]
    text = "".join(json.dumps(line, separators=(",", ":")) + "\n" for line in lines)
    arguments.output.write_text(text)


if __name__ == "__main__":
    main()
