"""n1 executes an incomplete last line, as `readline` returns it if the sender dies within a request."""

import _socket

from loads import logged_registers
from net import NAME, RIGHT, Primary, serve


class Connection(Primary):
    def connect(self):
        conn = super().connect()
        conn.setsockopt(_socket.IPPROTO_TCP, _socket.TCP_NODELAY, 1)
        return conn

    def send(self, words):
        self.conn.sendall(f"{words[0]} ".encode())
        super().send(words[1:])


def receive(conn):
    rest = b""
    while data := conn.recv(65536):
        *whole, rest = (rest + data).split(b"\n")
        yield from whole
    if rest and not RIGHT:
        yield rest


if NAME == "n1":
    serve(logged_registers(), receive=receive)
else:
    serve(Connection().ask)
