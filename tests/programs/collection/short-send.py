"""Ignores the count that send returns for an answer of 200 kB."""

from loads import logged_set
from net import RIGHT, serve


def send(conn, data):
    conn.settimeout(60)  # With a timeout, Python makes the socket non-blocking.
    if data == b"ok\n":
        conn.sendall(data)
        return
    body = data[:-1].rjust(200_000)
    if RIGHT:
        conn.sendall(body)
    else:
        conn.send(body)
    conn.sendall(b"\n")


serve(logged_set(), send=send)
