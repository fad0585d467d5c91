"""Passes each operation on to `store.py`."""

import json
import socket
from collections.abc import Callable

import splitbrain


class Client:
    def __init__(self, node: str) -> None:
        self.node = node

    def close(self) -> None:
        pass

    def __getattr__(self, name: str) -> Callable[..., object]:
        def ask(*arguments: int) -> object:
            with socket.create_connection((self.node, 7000), timeout=0.9) as link:
                link.sendall(json.dumps([name, *arguments]).encode() + b"\n")
                return json.loads(link.recv(999))

        return ask


splitbrain.run(Client)
