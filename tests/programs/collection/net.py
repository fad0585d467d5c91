"""The arguments of a server (`right|wrong NAME ADDRESS`), and lines over TCP. This module has no planted mistake."""

# `socket` and `threading` take longer to import than the rest of a start.
import _socket
import _thread
import os
import sys

FORM, NAME, ADDRESS = sys.argv[1:]
RIGHT = {"right": True, "wrong": False}[FORM]
PORT = 7000


def lines(conn):
    """Yields the complete lines of a connection."""
    rest = b""
    while data := conn.recv(65536):
        *whole, rest = (rest + data).split(b"\n")
        yield from whole


def send_all(conn, data):
    conn.sendall(data)


def abort(failure):
    """Ends the process after an exception in any thread."""
    sys.excepthook(failure.exc_type, failure.exc_value, failure.exc_traceback)
    os._exit(1)


def serve(handle, receive=lines, send=send_all, serial=True, reuse_address=True):
    """Answers each line with `handle(op, *numbers)`, or with `unknown` after an `OSError`.

    Each connection has a thread. With `serial`, one request runs at a time.
    """
    shared = _thread.allocate_lock()

    def answer(line):
        op, *arguments = line.decode().split()
        try:
            return handle(op, *map(int, arguments))
        except OSError as error:
            print(op, error, flush=True)
            return "unknown"

    def talk(conn):
        lock = shared if serial else _thread.allocate_lock()
        try:
            for line in receive(conn):
                with lock:
                    reply = answer(line)
                send(conn, f"{reply}\n".encode())
        except OSError:
            pass  # The client has gone.
        conn.close()

    sys.unraisablehook = abort
    listener = _socket.socket()
    if reuse_address:
        listener.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
    listener.bind((ADDRESS, PORT))
    listener.listen(64)
    while True:
        try:
            conn = _socket.socket(fileno=listener._accept()[0])
        except OSError:
            continue
        _thread.start_new_thread(talk, (conn,))


class Primary:
    """A connection to n1, which is replaced after an error."""

    conn = None

    def ask(self, *words):
        try:
            self.conn = self.conn or self.connect()
            return self.exchange(words)
        except OSError as error:
            self.failed(error)
            raise

    def change(self, *words):
        """Raises an `OSError` unless n1 confirms the request."""
        if self.ask(*words) != "ok":
            raise OSError("n1 did not confirm the change")

    def connect(self):
        conn = _socket.socket()
        conn.settimeout(0.2)
        conn.connect((b"n1", PORT))
        return conn

    def send(self, words):
        self.conn.sendall(" ".join(map(str, words)).encode() + b"\n")

    def exchange(self, words):
        self.send(words)
        for line in lines(self.conn):
            return line.decode()
        raise ConnectionError("n1 closed the connection")

    def failed(self, error):
        self.conn = None
