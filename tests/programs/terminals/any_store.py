"""A store over HTTP. Its arguments are its number and its design, as JSON. The first node has the data."""

import json
import os
import socket
import sys
import time

NUMBER, DESIGN = int(sys.argv[1]), json.loads(sys.argv[2])
START = time.monotonic()

log = os.open("log", os.O_RDWR | os.O_CREAT | os.O_APPEND | os.O_SYNC)
os.write(log, b"start\n")
os.fsync(os.open(".", os.O_RDONLY))
lines = os.pread(log, 1 << 20, 0).decode().split("\n")[:-1]
term = lines.count("start")
values = dict(line.split() for line in lines if " " in line)
if DESIGN["bug"] == "forgets":
    values = {}
elif DESIGN["bug"] == "blanks":
    values = dict.fromkeys(values, "")


def execute(count: int, key: str, value: str = "") -> tuple[str, str]:
    """Returns the name of the answer, and the old value."""
    old = values.get(key, "")
    if (
        NUMBER > 1
        or time.monotonic() < START + DESIGN["election"]
        or count % DESIGN["busy"] == 0
    ):
        return "error", old
    if not value:
        return "found" if key in values else "missing", old

    if not (DESIGN["bug"] == "drops" and term > 1 and count % 2):
        os.write(log, f"{key} {value}\n".encode())
        values[key] = value
    return "replaced" if old else "created", old


def answer(count: int, key: str, value: str = "") -> str:
    name, old = execute(count, key, value)
    status, _, body = DESIGN[name].partition(" ")
    body = body.replace("MORE", DESIGN["more"])
    words = {
        "KEY": key,
        "NEW": value,
        "OLD": old,
        "INDEX": count,
        "TERM": term,
        "NODE": f"n{NUMBER}",
    }
    for word, text in {
        **words,
        "TIME": time.time(),
        "SECOND": int(time.time()),
        "CLOCK": time.strftime("%FT%TZ"),
        "UUID": os.urandom(16).hex("-", 4),
    }.items():
        body = body.replace(word, str(text))

    interim = "HTTP/1.1 103 -\r\n\r\n" if count % 4 == 0 else ""
    return f"{interim}HTTP/1.1 {status} -\r\nLocation: /{key}\r\nContent-Length: {len(body)}\r\n\r\n{body}"


server = socket.create_server(("127.0.0.1", 8000 + NUMBER))
if NUMBER > 1:
    # Nodes that never meet are no cluster.
    with socket.create_connection(("127.0.0.1", 8001)) as leader:
        leader.sendall(b"GET /hello HTTP/1.1\r\n\r\n")
        leader.recv(4096)

for count in range(1, sys.maxsize):
    with server.accept()[0] as peer:
        request = b""
        while not request.endswith(b"\r\n\r\n") and (more := peer.recv(4096)):
            request += more
        peer.sendall(
            answer(count, *request.decode().split()[1].split("/")[1:]).encode()
        )
