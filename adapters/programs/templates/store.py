"""A small server that stores a set. Replace it with your own, or remove the fsync to see a lost write."""

import os
import socket
import sys

DIRECTORY = os.open(".", os.O_RDONLY)


def serve(link: socket.socket) -> None:
    link.settimeout(0.2)
    request = link.makefile().readline()
    if request.startswith("add ") and request.endswith("\n"):
        # Each element is an empty file. Its name is safe after a sync of the directory.
        with open(request.split()[1], "w"):
            os.fsync(DIRECTORY)
        link.sendall(b"ok\n")
    elif request == "read\n":
        link.sendall(" ".join(os.listdir()).encode() + b"\n")


with socket.create_server((sys.argv[1], int(sys.argv[2]))) as server:
    while True:
        try:
            with server.accept()[0] as link:
                serve(link)
        except OSError as error:
            print("error:", error)
