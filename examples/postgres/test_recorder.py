"""Records every operation, and lets `splitbrain check` judge it. The argument is the command."""

import io
import json
import subprocess
import sys
from contextlib import suppress
from decimal import Decimal
from uuid import UUID

from recorder import Failed, record

# Each history ends with a result, and has a wrong one to put in its place.
HISTORIES = [
    ([("write", 1, "OK"), ("cas", [2, 3], False), ("cas", [1, 2], True), ("read", None, 2)], 3),
    ([("write", 1, None), ("write", 2, Failed), ("write", 3, OSError), ("read", None, 3)], 2),
    ([("put", "a", True), ("delete", None, 1), ("append", "b", 1), ("get", None, "b")], "ab"),
    ([("write", 1, None), ("cas", [1, 2], True)], False),
    ([("add", 2, 2), ("add", None, 3), ("read", None, 3)], 5),
    ([("add", 1, 1), ("add", 2, 1), ("remove", 1, 1), ("read", None, {2})], {1, 2}),
    ([("broadcast", 1, None), ("read", None, [1])], []),
    ([("enqueue", 1, 1), ("enqueue", 2, 2), ("dequeue", None, 1), ("drain", None, [2])], []),
    ([("acquire", None, 1), ("release", None, 1), ("acquire", None, 1), ("acquire", None, 0)], 1),
    ([("txn", [["w", 0, 1]], [["w", 0, 1]]), ("txn", [["r", 0, None]], [["r", 0, 1]])], [["r", 0, 2]]),
    ([("read", None, {"a": 1}), ("transfer", ["a", "b", 1], None), ("read", None, {"b": 1})], {"a": 2}),
    ([("generate", None, UUID(int=1)), ("generate", None, UUID(int=2))], UUID(int=1)),
    ([("write", "a", None), ("read", None, b"a"), ("write", 1.5, None), ("read", None, Decimal("1.50"))], b"a"),
    ([("echo", "a", "a")], "b"),
    ([("send", "a", [0, "a"]), ("send", "b", OSError), ("poll", None, [[0, "a"]])], [[0, "c"]]),
]  # fmt: skip


def verdict(operations):
    file = io.StringIO()
    for op, value, result in operations:

        def send(result=result):
            if isinstance(result, type):
                raise result
            return result

        with suppress(OSError):
            record(file, 0, op, "x", value, send)
    command = [sys.argv[1], "check", "-", "--format", "json"]
    done = subprocess.run(
        command, input=file.getvalue(), stdout=subprocess.PIPE, text=True, check=False
    )
    return json.loads(done.stdout)["verdict"]


for operations, wrong in HISTORIES:
    assert verdict(operations) == "holds", operations
    assert verdict([*operations[:-1], (*operations[-1][:2], wrong)]) == "broken", operations
