"""Records operations as JSON lines for `splitbrain check`."""

import json
import threading
import time
from collections.abc import Callable
from decimal import Decimal
from typing import Any, TextIO

RETURNS = {"read", "get", "dequeue", "drain", "generate", "txn", "send", "poll"}
WRITING = threading.Lock()


class Failed(Exception):
    """The operation certainly had no effect. Any other exception leaves its result unknown."""


def plain(value: Any) -> Any:
    """Converts what JSON cannot hold."""
    if isinstance(value, set | frozenset):
        return list(value)
    if isinstance(value, bytes):
        return value.decode(errors="backslashreplace")
    return float(value) if isinstance(value, Decimal) else str(value)


def record(
    file: TextIO, client: int, op: str, key: Any, value: Any, send: Callable[[], Any]
) -> None:
    """`send` returns the result, or False if a `cas` or an `acquire` was refused."""
    line = {"client": client, "op": op, "key": key, "value": value, "start": time.monotonic_ns()}
    try:
        result = send()
        line["end"] = time.monotonic_ns()
        if op in RETURNS:
            line["value"] = result
        elif op == "echo":
            line["value"] = [value, result]
        elif op in ("cas", "acquire") and result == 0:
            line["status"] = "mismatch" if op == "cas" else "fail"
    except Failed:
        line.update(end=time.monotonic_ns(), status="fail")
    finally:
        with WRITING:
            file.write(json.dumps(line, default=plain) + "\n")
