"""A Bully election over UDP. Start it in three terminals, with the arguments 1, 2 and 3."""

import socket
import sys
import time

NODES = (1, 2, 3)
HEARTBEAT = 0.5
TIMEOUT = 2.0


class Node:
    def __init__(self, me: int) -> None:
        self.me = me
        self.leader = 0
        self.is_candidate = False
        self.deadline = 0.0
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind(("localhost", 5000 + me))

    def send(self, kind: str, nodes: list[int]) -> None:
        for node in nodes:
            self.socket.sendto(f"{kind} {self.me}".encode(), ("localhost", 5000 + node))

    def wait(self, seconds: float) -> None:
        self.deadline = time.monotonic() + seconds

    def accept(self, leader: int) -> None:
        if leader != self.leader:
            print("I am the leader" if leader == self.me else f"my leader is {leader}")
        self.leader, self.is_candidate = leader, False

    def on_timeout(self) -> None:
        if self.is_candidate or self.leader == self.me:
            self.accept(self.me)
            self.send("COORDINATOR", [node for node in NODES if node < self.me])
        else:
            print("starting an election")
            self.leader, self.is_candidate = 0, True
            self.send("ELECTION", [node for node in NODES if node > self.me])
        self.wait(HEARTBEAT)

    def on_message(self, kind: str, sender: int) -> None:
        if kind == "ELECTION":
            self.send("ANSWER", [sender])
        elif kind == "ANSWER" and self.is_candidate:
            self.is_candidate = False
            self.wait(TIMEOUT)
        elif kind == "COORDINATOR" and sender >= self.leader:
            self.accept(sender)
            self.wait(TIMEOUT)

    def run(self) -> None:
        while True:
            if time.monotonic() >= self.deadline:
                self.on_timeout()
            self.socket.settimeout(max(self.deadline - time.monotonic(), 0.001))
            try:
                kind, sender = self.socket.recv(100).decode().split()
            except OSError:
                continue
            self.on_message(kind, int(sender))


Node(int(sys.argv[1])).run()
