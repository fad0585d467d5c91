"""What the programs share: lines over TCP, and a durable list. It has no planted mistake."""

import _socket
import _thread
import os
import sys
import time
import zlib

RIGHT = os.environ.get("FORM") == "right"
ROLE = sys.argv[1] if len(sys.argv) > 1 else ""
now, Lock = time.monotonic, _thread.allocate_lock


def background(work, *args):
    _thread.start_new_thread(work, args)


class Link:
    def __init__(self, host=None, sock=None, timeout=0.4):
        self.sock, self.rest = sock or _socket.socket(), b""
        if host:
            self.sock.settimeout(timeout)
            self.sock.connect((host.encode(), 9000))

    def read(self):
        while b"\n" not in self.rest:
            data = self.sock.recv(65536)
            if not data:
                raise ConnectionError("connection closed")
            self.rest += data
        line, self.rest = self.rest.split(b"\n", 1)
        return line.decode()

    def write(self, text):
        self.sock.sendall(f"{text}\n".encode())

    def ask(self, text):
        self.write(text)
        answer = self.read()
        if answer == "unavailable":
            raise ConnectionError("unavailable")
        return answer


def ask(host, text):
    return Link(host).ask(text)


def serve(handle):
    def talk(link):
        try:
            while True:
                words = link.read().split()
                try:
                    answer = handle(*words)
                except OSError:
                    answer = "unavailable"
                link.write(answer)
        except OSError:
            link.sock.close()

    listener = _socket.socket()
    listener.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
    listener.bind(("0.0.0.0", 9000))
    listener.listen(128)
    while True:
        background(talk, Link(sock=_socket.socket(fileno=listener._accept()[0])))


class Journal:
    """A list of lines on disk. The program ends at an error of the disk."""

    def __init__(self):
        self.lines, self.lock = [], Lock()
        if os.path.exists("journal"):
            with open("journal", "rb") as old:
                rows = old.read().split(b"\n")[:-1]
            for row in rows:
                if row[:9] != b"%08x " % zlib.crc32(row[9:]) or not row[9:]:
                    break
                self.lines.append(row[9:].decode())
        self.file = open("fresh", "wb")  # noqa: SIM115
        self.store(self.lines)
        os.rename("fresh", "journal")
        os.fsync(os.open(".", os.O_RDONLY))

    def store(self, lines):
        try:
            for line in map(str.encode, lines):
                self.file.write(b"%08x %s\n" % (zlib.crc32(line), line))
            self.file.flush()
            os.fsync(self.file.fileno())
        except OSError:
            os._exit(1)

    def add(self, line):
        with self.lock:
            self.store([line])
            self.lines.append(line)
            return len(self.lines)
