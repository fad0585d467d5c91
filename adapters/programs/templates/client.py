"""One method for each operation of the load. An exception means that the result is unknown."""

import socket

import splitbrain


class Client:
    def __init__(self, node: str) -> None:
        self.node = node

    def add(self, element: int) -> None:
        self.ask(f"add {element}")

    def read(self) -> list[str]:
        return self.ask("read").split()

    def ask(self, request: str) -> str:
        with socket.create_connection((self.node, 7000), timeout=1) as link:
            link.sendall(f"{request}\n".encode())
            reply = link.makefile().readline()
        if not reply.endswith("\n"):
            raise ConnectionError("the reply is incomplete")
        return reply


splitbrain.run(Client)
