"""n2 sends a datagram, tries a closed port, and sends a long stream to n1, which then is killed."""

import contextlib
import socket
import time

server = socket.create_server(("0.0.0.0", 7000))
if socket.gethostname() == "n1":
    link = server.accept()[0]
    while link.recv(99_999):
        pass
else:
    time.sleep(0.5)
    socket.socket(type=socket.SOCK_DGRAM).sendto(bytes(65_507), ("n1", 7002))
    socket.socket().connect_ex(("n1", 7001))
    with contextlib.suppress(OSError):
        link = socket.create_connection(("n1", 7000))
        time.sleep(1)
        link.sendall(bytes(range(250)) * 1_600)
        link.shutdown(socket.SHUT_WR)
time.sleep(1_000)
