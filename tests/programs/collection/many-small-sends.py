"""Is correct: it drops a client whose socket buffer is full, and 300 single bytes do not fill it."""

import _socket

from loads import logged_set
from net import serve


def send(conn, data):
    for _ in range(300):
        conn.send(b" ", _socket.MSG_DONTWAIT)
    conn.sendall(data)


serve(logged_set(), send=send)
