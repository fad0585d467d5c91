"""The highest node that responds leads. A node expects each response in one read, and else gives up on its peer."""

import socket
import sys
import threading
import time

ME = int(sys.argv[1])
RESPONSE = b"alive and well"
listener = socket.create_server(("127.0.0.1", 5000 + ME))
trusted = list(range(3, ME, -1))


def serve() -> None:
    while True:
        with listener.accept()[0] as connection:
            connection.sendall(RESPONSE)


threading.Thread(target=serve).start()
leader = None
while True:
    time.sleep(0.3)
    if trusted:
        with socket.create_connection(("127.0.0.1", 5000 + trusted[0])) as connection:
            if connection.recv(99) != RESPONSE:
                print("error: truncated response from", trusted.pop(0), flush=True)
    highest = trusted[0] if trusted else ME
    if highest != leader:
        leader = highest
        print("I am the leader" if leader == ME else f"my leader is {leader}", flush=True)
