"""A follower that asks node 3 over TCP whether it is alive. It sets no timeout."""

import socket
import sys
import time

ME = int(sys.argv[1])
listener = socket.create_server(("127.0.0.1", 5000 + ME))
print("I am the leader" if ME == 3 else "my leader is 3", flush=True)

while ME == 3:
    connection, _ = listener.accept()
    with connection:
        connection.recv(99)
        time.sleep(0.2)
        connection.sendall(b"alive")

while True:
    time.sleep(0.3)
    with socket.create_connection(("127.0.0.1", 5003)) as connection:
        connection.sendall(b"are you alive")
        connection.recv(99)
