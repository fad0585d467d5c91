"""Passes on Linux."""

import ctypes
import mmap
import os
import select
import socket
import tempfile


def ready(*files):
    return select.select(files, [], [], 0.2)[0]


def on_port(kind, port):
    new = socket.socket(type=kind)
    new.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
    new.bind(("127.0.0.1", port))
    if kind == socket.SOCK_STREAM:
        new.listen()
    return new


for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
    old = on_port(kind, 0)
    new = on_port(kind, old.getsockname()[1])
    clients = [socket.socket(type=kind) for _ in range(40)]
    for client in clients:
        client.connect(new.getsockname())
        client.send(b"a")
        assert client is not clients[0] or len(ready(old, new)) < 2
    old.close()
    served = []
    while ready(new):
        served.append(new.accept() if kind == socket.SOCK_STREAM else new.recv(1))
    assert 0 < len(served) < 40, kind

IN_CLOSE_WRITE = 8
c = ctypes.CDLL(None)
c.mmap.restype = ctypes.c_void_p
file, path = tempfile.mkstemp(dir=".")
os.write(file, b"half")
watcher = c.inotify_init()
c.inotify_add_watch(watcher, path.encode(), IN_CLOSE_WRITE)
address = c.mmap(None, 4, mmap.PROT_WRITE, mmap.MAP_SHARED, file, ctypes.c_long(0))
os.close(file)
assert not ready(watcher)
c.munmap(ctypes.c_void_p(address), 4)
assert select.select([watcher], [], [], 5)[0]
