"""Cases that must raise no error. The arguments are the case and the number of the node."""

import os
import socket
import sys
import threading
import time

ADDRESS = ("127.0.0.1", 7000)
CASE, NUMBER = sys.argv[1:]


def serve_or_ask() -> None:
    if NUMBER == "1":
        time.sleep(0.5)
        assert socket.create_connection(ADDRESS, 1).recv(2) == b"hi"
    else:
        server = socket.create_server(ADDRESS)
        server.settimeout(3)
        server.accept()[0].sendall(b"hi")


def spin() -> None:
    closed = socket.socketpair()[0]
    closed.settimeout(1)
    while not closed.recv(1):
        pass


def wait_for_file() -> None:
    while not os.path.exists("missing"):
        pass


if CASE == "hand-over" and NUMBER == "1":
    socket.create_server(ADDRESS).close()
    time.sleep(1)
elif CASE == "crash" and NUMBER == "3":
    with socket.create_server(ADDRESS):
        time.sleep(100)
elif CASE == "crash":
    time.sleep(2)
elif CASE == "spin":
    threading.Thread(target=spin, daemon=True).start()
    time.sleep(1)
elif CASE == "missing-file" and NUMBER == "1":
    # A search takes no time, but time passes for a loop that waits.
    start = time.monotonic()
    assert not any(os.path.exists("missing") for _ in range(6000))
    assert time.monotonic() - start < 0.1
    threading.Thread(target=wait_for_file, daemon=True).start()
elif CASE == "twice":
    own = socket.create_server(("127.0.0.1", 7001))
elif CASE == "option":
    socket.socket().setsockopt(socket.SOL_IP, socket.IP_RECVTOS, 1)
serve_or_ask()
time.sleep(1000)
