"""n2 gives its stored requests new ids at a restart, although n1 may have committed one of them."""

import os

from disk import encode, open_log, recover, replace
from loads import logged_counter
from net import NAME, RIGHT, Primary, serve


class Outbox:
    def __init__(self):
        self.primary = Primary()
        self.log = open_log()
        self.sent = int(recover("sent") or 0)
        self.first_id = 1 if RIGHT else 1 + int.from_bytes(os.urandom(8), "big")

    def handle(self, op, delta=0):
        if op == "add":
            self.log.add(delta)
        while self.sent < len(self.log.items):
            self.primary.change("add", self.log.items[self.sent], self.first_id + self.sent)
            replace("sent", encode([self.sent + 1]))
            self.sent += 1
        return "ok" if op == "add" else self.primary.ask(op)


serve(logged_counter() if NAME == "n1" else Outbox().handle)
