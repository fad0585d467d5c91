#!/usr/bin/python3
"""A store of lists and registers on each node, and its client. The arguments of the server name its flaws.

`loses`: it saves its state one transaction too late.
`late`: for 2 s after a restart, it reads from an empty state.
`joins`: after a restart, it refuses requests for 5 s, and only then is ready.
"""

import json
import os
import socket
import sys
import time

STARTED = time.monotonic()
IS_RESTART = os.path.exists("state")


class Client:
    def __init__(self, node):
        self.node = node

    def txn(self, steps):
        with socket.create_connection((self.node, 7000), 0.4) as connection:
            connection.sendall(json.dumps(steps).encode() + b"\n")
            result = json.loads(connection.makefile().readline() or "0")
        if result is None:
            raise splitbrain.Failed("not ready")
        if not result:
            raise ConnectionError
        return result


def save(state):
    with open("new", "w") as file:
        json.dump(state, file)
    os.rename("new", "state")


def is_in(phase, seconds):
    return phase in sys.argv and IS_RESTART and time.monotonic() < STARTED + seconds


def execute(steps, state):
    writes = any(verb != "r" for verb, _, _ in steps)
    if is_in("joins", 5) or (writes and is_in("late", 2)):
        return None
    if writes and "loses" in sys.argv:
        save(state)

    for step in steps:
        verb, key, value = step[0], str(step[1]), step[2]
        if verb == "r":
            step[2] = None if is_in("late", 2) else state.get(key)
        else:
            state[key] = value if verb == "w" else [*state.get(key, []), value]

    if writes and "loses" not in sys.argv:
        save(state)
    return steps


def serve():
    state = {}
    if IS_RESTART:
        with open("state") as file:
            state = json.load(file)
    save(state)
    listener = socket.create_server(("", 7000))
    listener.settimeout(0.5)
    is_ready = False
    while True:
        if not is_ready and not is_in("joins", 5):
            is_ready = True
            print("up", flush=True)
        try:
            with listener.accept()[0] as connection:
                steps = json.loads(connection.makefile().readline())
                connection.sendall(json.dumps(execute(steps, state)).encode() + b"\n")
        except (OSError, ValueError):
            pass


if "serve" in sys.argv:
    serve()
else:
    import splitbrain

    splitbrain.run(Client)
