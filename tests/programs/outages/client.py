#!/usr/bin/python3
"""The client of all these programs."""

import os

import splitbrain

from wire import Link, ask


class Client:
    def __init__(self, node):
        self.node, self.link = node, Link(node)

    def echo(self, text):
        return bytes.fromhex(self.link.ask("QUOTE " + text.encode().hex())).decode()

    def add(self, element):
        self.link.ask(f"ADD {element}")

    def write(self, key, value):
        if self.node == "mirror":
            ask("source", f"PUT {key} {value}")
        else:
            self.link.ask(f"PUT {key} {value}")

    def read(self, key=None):
        if os.environ["SPLITBRAIN_LOAD"] == "g-counter":
            return self.link.ask("SUM")
        return self.link.ask("LIST").split() if key is None else self.link.ask(f"GET {key}") or None


splitbrain.run(Client)
