"""The services of the tests in docker.rs. The first argument names a function."""

import os
import signal
import socket
import stat
import sys
import threading
import time
from collections.abc import Callable


def answer(port: int, reply: Callable[[], bytes]) -> None:
    # It lacks SO_REUSEADDR, and closes each connection first.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    listener = socket.socket()
    listener.bind(("", port))
    listener.listen()
    while True:
        with listener.accept()[0] as connection:
            try:
                connection.sendall(reply())
            except OSError:
                pass


def ask(host: str, timeout: float | None = 1) -> bytes:
    with socket.create_connection((host, 80), timeout) as connection:
        return connection.makefile("rb").read()


def serve(port: str) -> None:
    answer(int(port), lambda: b"ok")


def poll(form: str) -> None:
    expected = {"right": (OSError,), "wrong": (ConnectionError, TimeoutError), "fragile": ()}
    while True:
        try:
            ask("api")
        except expected[form]:
            print("api is away")
        time.sleep(0.3)


def proxy(lookups: str) -> None:
    last = [b""]

    def watch() -> None:
        address = None
        while True:
            try:
                if address is None or lookups == "each-time":
                    address = socket.gethostbyname("api")
                last[0] = ask(address, None if lookups == "after-errors" else 1)
            except OSError:
                last[0] = b"502"
                if lookups == "after-errors":
                    address = None
            time.sleep(0.5)
            if lookups == "after-errors":
                last[0] = b"waits"

    threading.Thread(target=watch, daemon=True).start()
    answer(80, lambda: last[0])


def check(host: str = "127.0.0.1") -> None:
    sys.exit(ask(host) != b"ok")


def can_write(path: str) -> bool:
    try:
        with open(path, "a") as file:
            file.write("through init\n" if path.startswith("/proc") else "\n")
    except PermissionError:
        return False
    return True


def finish() -> None:
    assert os.path.isfile("/.dockerenv") and os.path.islink("/etc/mtab")
    assert stat.filemode(os.lstat("/dev/shm").st_mode) == "drwxrwxrwt"
    assert stat.filemode(os.lstat("/etc/hosts").st_mode) == "-rw-r--r--"
    assert can_write("/proc/1/fd/1") and can_write("/dev/shm/x")
    print("all is as in Docker")
    time.sleep(999)


def plain() -> None:
    address = socket.gethostbyname("named")
    assert socket.gethostbyname("named.docker_default") == address
    assert socket.gethostbyname("docker-named-1.docker_default") == address
    assert socket.gethostbyaddr(address)[0] == "docker-named-1.docker_default"
    assert [os.isatty(fd) for fd in range(3)] == [False, True, False]
    assert not {"TERM", "PYTHONUNBUFFERED"} & set(os.environ) and can_write("/etc/hosts")

    # As a syslog daemon does.
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as log:
        log.bind("/dev/log")
        log.sendto(b"line", "/dev/log")
        assert log.recv(9) == b"line" and {"log", "null"} <= set(os.listdir("/dev"))
    finish()


def named() -> None:
    assert all(os.isatty(fd) for fd in range(3)) and os.environ["TERM"] == "xterm"
    assert not can_write("/etc/hosts") and not can_write("/dev/log")
    with open("/etc/hosts") as hosts, open("/proc/1/comm") as init:
        assert " own.example.test own" in hosts.read() and init.read() == "docker-init\n"
    finish()


globals()[sys.argv[1]](*sys.argv[2:])
