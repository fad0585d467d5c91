#!/usr/bin/env python3
"""Registers in Consul, through HTTP. The argument is the mode of reads: `consistent`, `default` or `stale`."""

import base64
import http.client
import json
import sys
from typing import Any

import splitbrain


class Client:
    def __init__(self, node: str) -> None:
        self.http = http.client.HTTPConnection(node, 8500, timeout=1.4)
        self.http.connect()

    def read(self, key: int) -> int | None:
        return self.get(key)[0]

    def write(self, key: int, value: int) -> None:
        self.ask("PUT", str(key), str(value))

    def cas(self, key: int, old: int, new: int) -> bool:
        """Consul compares indexes, so a refusal does not show that the value was different."""
        value, index = self.get(key)
        if value == old and not self.ask("PUT", f"{key}?cas={index}", str(new)):
            raise OSError("the index has changed")
        return value == old

    def close(self) -> None:
        self.http.close()

    def get(self, key: int) -> tuple[int | None, int]:
        found = self.ask("GET", f"{key}?{sys.argv[1]}")
        return (int(base64.b64decode(found[0]["Value"])), found[0]["ModifyIndex"]) if found else (None, 0)

    def ask(self, method: str, path: str, body: str | None = None) -> Any:
        self.http.request(method, f"/v1/kv/{path}", body)
        answer = self.http.getresponse()
        text = answer.read().decode()
        if answer.status not in (200, 404):
            raise OSError(text)
        return json.loads(text or "null")


splitbrain.run(Client)
