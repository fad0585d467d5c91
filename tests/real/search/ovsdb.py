#!/usr/bin/python3
"""A set and registers in one table of ovsdb-server. It speaks the JSON-RPC of RFC 7047."""

import json
import socket
from typing import Any

import splitbrain


class Client:
    def __init__(self, node: str) -> None:
        self.connection = socket.create_connection((node, 6640), timeout=2)
        self.unread = ""

    def close(self) -> None:
        self.connection.close()

    def send(self, **message: object) -> None:
        self.connection.sendall(json.dumps(message).encode())

    def receive(self) -> dict[str, Any]:
        while True:
            try:
                message, end = json.JSONDecoder().raw_decode(self.unread)
            except ValueError:
                data = self.connection.recv(65536)
                if not data:
                    raise ConnectionError("connection closed") from None
                self.unread += data.decode()
            else:
                self.unread = self.unread[end:]
                return dict(message)

    def transact(self, *operations: dict[str, object]) -> list[dict[str, Any]]:
        self.send(
            id=1, method="transact", params=["kv", *({"table": "t", **it} for it in operations)]
        )

        # The server probes idle connections.
        while (answer := self.receive()).get("method") == "echo":
            self.send(id=answer["id"], result=[], error=None)

        if answer.get("error") or any(result and "error" in result for result in answer["result"]):
            raise OSError(str(answer))
        return list(answer["result"])

    def add(self, element: int) -> None:
        self.transact({"op": "insert", "row": {"k": element}})

    def write(self, key: int, value: int) -> None:
        self.transact(
            {"op": "delete", "where": [["k", "==", key]]},
            {"op": "insert", "row": {"k": key, "v": value}},
        )

    def read(self, key: int | None = None) -> object:
        where = [] if key is None else [["k", "==", key]]
        rows = self.transact({"op": "select", "where": where, "columns": ["k", "v"]})[0]["rows"]

        if key is None:
            return [row["k"] for row in rows]
        return rows[0]["v"] if rows else None


splitbrain.run(Client)
