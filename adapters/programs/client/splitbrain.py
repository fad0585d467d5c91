"""Clients and rules for the protocol `server`.

`run` turns a class into a client:

    class Client:
        def __init__(self, node): ...   # connects to this host
        def read(self, key): ...        # one method for each operation of the workload
        def close(self): ...            # optional

    splitbrain.run(Client)

An exception means that the result is unknown, unless it is `Failed` or listed in `definite`.

A client, a service or a test states its own rules with `always`, `sometimes`, `reachable` and `unreachable`:

    splitbrain.always(charges <= 1, "no order is charged twice", {"order": order})

The program continues after a failed rule. Outside of a simulation, rules do nothing.
"""

from __future__ import annotations

import os
import sys

# A test script can start hundreds of times in a run, so other modules are imported only where they are needed.
TYPE_CHECKING = False
if TYPE_CHECKING:
    import ast
    from collections.abc import Callable
    from types import FrameType, TracebackType
    from typing import Any

    _Json = dict[str, Any]
    _Errors = tuple[type[BaseException], ...]
    # A file, a function and a line.
    _Place = tuple[str, str, int]

NODES = os.environ.get("SPLITBRAIN_NODES", "").split(",")
"""The host names of all nodes that clients ask."""

# The fields of requests, in the order of the arguments.
_ARGUMENTS = (
    "key",
    "value",
    "from",
    "to",
    "element",
    "delta",
    "message",
    "msg",
    "txn",
    "echo",
    "offsets",
    "keys",
    "job",
    "amount",
)
# The field of a reply that has the result.
_RESULTS = {
    "read": "value",
    "txn": "txn",
    "dequeue": "job",
    "send": "offset",
    "poll": "msgs",
    "list_committed_offsets": "offsets",
}
# The codes of Maelstrom's errors.
_FAILED, _UNKNOWN, _MISMATCH = 11, 13, 22

# The file for rules. Its lines have the format of the Antithesis SDKs.
_RULES = os.environ.get("ANTITHESIS_SDK_LOCAL_OUTPUT")
# For each kind of rule: the position of its message among the arguments.
_KINDS = {"always": 1, "sometimes": 1, "reachable": 0, "unreachable": 0}
# In characters. The simulator cannot read a line of more than 1 MiB.
_LONGEST_DETAILS = 65_536

_reported: set[tuple[str, str, bool | None]] = set()
_declared_files: set[str] = set()
_event_loops: list[Any] = []
_UNSUPPORTED = 10
# For `put` and `get`: what sees each request first, and what writes a line to the simulator.
_observers: list[Callable[[_Json], None]] = []
_send: Callable[[_Json], None]


def always(condition: object, message: str, details: object = None) -> None:
    """The condition must be true each time, and at least one run must get here."""
    _hit("always", message, bool(condition), details)


def sometimes(condition: object, message: str, details: object = None) -> None:
    """The condition must be true at least once, in at least one run."""
    _hit("sometimes", message, bool(condition), details)


def reachable(message: str, details: object = None) -> None:
    """At least one run must get here."""
    _hit("reachable", message, True, details)


def unreachable(message: str, details: object = None) -> None:
    """No run may get here."""
    _hit("unreachable", message, False, details)


def fact(kind: str, **fields: object) -> None:
    """States who leads, a vote or a decision, as in `fact("leads", epoch=3)`; see docs/guides/terminals.md."""
    if _RULES:
        import json

        with open(_RULES, "ab", buffering=0) as rules:
            rules.write(json.dumps({"splitbrain": kind, **fields}).encode() + b"\n")


def _hit(kind: str, message: str, condition: bool, details: object) -> None:
    if _RULES:
        caller = sys._getframe(2)
        code = caller.f_code
        _report(kind, str(message), condition, (code.co_filename, code.co_name, caller.f_lineno), details)
        # Python runs this module only for the first file that imports it.
        _declare(code.co_filename)


def _report(kind: str, message: str, condition: bool | None, place: _Place, details: object = None) -> None:
    """Writes the first pass and the first failure of a rule. Without a condition, it only declares the rule."""
    if not _RULES or (kind, message, condition) in _reported:
        return
    import json

    file, function, line = place
    rule = {
        "id": message,
        "message": message,
        "assert_type": "reachability" if kind.endswith("reachable") else kind,
        "display_type": kind.capitalize(),
        "hit": condition is not None,
        "must_hit": kind != "unreachable",
        "condition": bool(condition),
        "location": {"file": file, "function": function, "class": "", "begin_line": line, "begin_column": 0},
        "details": _as_json(details),
    }
    # A lone surrogate, as from an undecodable file name, would make the line invalid.
    text = json.dumps({"antithesis_assert": rule}, ensure_ascii=False).encode(errors="replace")
    with open(_RULES, "ab", buffering=0) as rules:
        rules.write(text + b"\n")
    _reported.add((kind, message, condition))


def _as_json(details: object) -> object:
    import json

    try:
        text = json.dumps({} if details is None else details, default=repr, allow_nan=False)
    except (TypeError, ValueError):
        return repr(details)[:_LONGEST_DETAILS]
    return json.loads(text) if len(text) <= _LONGEST_DETAILS else text[:_LONGEST_DETAILS]


def _syntax(file: str, *words: str) -> list[ast.AST]:
    """All nodes of a source file, if it can be read and contains one of the words."""
    try:
        with open(file, "rb") as opened:
            source = opened.read()
        if not any(word.encode() in source for word in words):
            return []
        import ast

        return list(ast.walk(ast.parse(source)))
    except (OSError, SyntaxError, ValueError):
        return []


def _declare(file: str) -> None:
    """Declares the rules of a file that have a literal message, so that a report can name those that no run reached."""
    if file in _declared_files:
        return
    _declared_files.add(file)
    nodes = _syntax(file, *_KINDS)
    if not nodes:
        return
    import ast

    kinds: dict[str, str] = {}
    for node in nodes:
        if isinstance(node, ast.Import):
            modules = [it.asname or it.name for it in node.names if it.name == __name__]
            kinds |= {f"{module}.{kind}": kind for module in modules for kind in _KINDS}
        elif isinstance(node, ast.ImportFrom) and node.module == __name__:
            kinds |= {it.asname or kind: kind for it in node.names for kind in _KINDS if it.name in (kind, "*")}
    for node in nodes:
        if isinstance(node, ast.Call) and ast.unparse(node.func) in kinds:
            kind = kinds[ast.unparse(node.func)]
            messages = node.args[_KINDS[kind] :] + [it.value for it in node.keywords if it.arg == "message"]
            if messages and isinstance(messages[0], ast.Constant):
                _report(kind, str(messages[0].value), None, (file, "", node.lineno))


def _importer() -> str:
    frame: FrameType | None = sys._getframe()
    while frame and (frame.f_globals is globals() or frame.f_code.co_filename.startswith("<frozen importlib")):
        frame = frame.f_back
    return frame.f_code.co_filename if frame else ""


def _origin(error: Exception) -> TracebackType | None:
    trace = error.__traceback__
    while trace and trace.tb_next:
        trace = trace.tb_next
    return trace


def _report_assertion(error: Exception) -> bool:
    """Reports a failed `assert` in the client, or in a module beside it, as a rule. Returns whether it was one."""
    trace, main = _origin(error), sys.modules["__main__"]
    if not (_RULES and trace and isinstance(error, AssertionError)):
        return False
    code, line = trace.tb_frame.f_code, trace.tb_lineno
    folder = os.path.dirname(os.path.realpath(code.co_filename))
    if trace.tb_frame.f_globals is not vars(main) and folder != os.path.realpath(sys.path[0]):
        return False
    import ast

    # The message identifies the rule, so it must not vary with values.
    message = f"the assertion in line {line} of {os.path.basename(code.co_filename)}"
    for node in _syntax(code.co_filename, "assert"):
        if isinstance(node, ast.Assert) and node.lineno <= line <= (node.end_lineno or node.lineno):
            message = str(node.msg.value) if isinstance(node.msg, ast.Constant) else f"assert {ast.unparse(node.test)}"
    details = {"error": str(error)} if error.args else None
    _report("always", message, False, (code.co_filename, code.co_name, line), details)
    return True


class Failed(Exception):
    """The operation had no effect, and will never have one."""


class _Mistake(Exception):
    """The client itself is wrong."""


def _plain(value: Any) -> Any:
    """Workloads write whole numbers, and most libraries return them as text."""
    if isinstance(value, (bytes, bytearray, memoryview)):
        value = bytes(value).decode(errors="replace")
    if isinstance(value, str):
        return int(value) if value.isascii() and value.removeprefix("-").isdigit() else value
    if isinstance(value, dict):
        return {str(_plain(key)): _plain(item) for key, item in value.items()}
    return [_plain(item) for item in value] if hasattr(value, "__iter__") else value


def _awaited(value: Any) -> Any:
    from collections.abc import Coroutine

    if not isinstance(value, Coroutine):
        return value
    import asyncio
    import threading

    if not _event_loops:
        # It also runs between requests, so that a library can keep its connections alive.
        loop = asyncio.new_event_loop()
        _event_loops.append(loop)
        threading.Thread(target=loop.run_forever, daemon=True).start()
    return asyncio.run_coroutine_threadsafe(value, _event_loops[0]).result()


def _error(code: int, text: str) -> _Json:
    return {"type": "error", "code": code, "text": text}


def _reply(kind: str, result: Any) -> _Json:
    reply: _Json = {"type": f"{kind}_ok"}
    if kind in ("cas", "transfer"):
        if result not in (True, False):
            raise _Mistake(f"`{kind}` must return True or False, not {result!r}")
        return reply if result else _error(_MISMATCH, "the key has another value" if kind == "cas" else "declined")
    if kind == "acquire":
        if not result:
            return _error(_FAILED, "the lock is taken")
        reply["token"] = 0 if result is True else _plain(result)
    elif kind in ("echo", "generate"):
        reply["echo" if kind == "echo" else "id"] = result.decode() if isinstance(result, bytes) else result
    elif kind == "read" and os.environ.get("SPLITBRAIN_LOAD") == "broadcast":
        reply["messages"] = _plain(result)
    elif kind in _RESULTS:
        reply[_RESULTS[kind]] = _plain(result)
    return reply


class _Session:
    """One connection. It has a thread of its own, because a call can hang for longer than the timeout."""

    def __init__(self, connect: Callable[[str], Any], definite: _Errors, node: str) -> None:
        import queue

        self.connect, self.definite, self.node = connect, definite, node
        self.client: Any = None
        self.requests: queue.SimpleQueue[_Json | None] = queue.SimpleQueue()
        self.is_free = True

    def serve(self, write: Callable[[_Json], None]) -> None:
        for request in iter(self.requests.get, None):
            reply, is_usable = self.execute(request)
            self.is_free = is_usable
            write({**reply, "in_reply_to": request["msg_id"]})
            if not is_usable:
                break
        try:
            if hasattr(self.client, "close"):
                _awaited(self.client.close())
        except Exception as error:  # noqa: BLE001
            _report_assertion(error)
            print(f"close: {error!r}")

    def execute(self, request: _Json) -> tuple[_Json, bool]:
        """Returns the reply, and whether the connection can take another request."""
        kind = request["type"]
        try:
            if self.client is None:
                self.client = _awaited(self.connect(self.node))
            if kind == "cas" and not hasattr(self.client, kind):
                return _error(_UNSUPPORTED, "the client has no method `cas`"), True
            if not hasattr(self.client, kind):
                raise _Mistake(f"the workload needs the method `{kind}`")
            result = getattr(self.client, kind)(*(request[name] for name in _ARGUMENTS if name in request))
            return _reply(kind, _awaited(result)), True
        except Exception as error:
            is_rule = AssertionError not in self.definite and _report_assertion(error)
            if not is_rule and self.is_mistake(error):
                raise
            text = f"{type(error).__name__}: {error}"
            print(f"{kind} at {self.node}: {' '.join(text.split())}")
            is_definite = isinstance(error, (Failed, *self.definite))
            has_no_effect = is_definite or self.client is None or kind == "read"
            return _error(_FAILED if has_no_effect else _UNKNOWN, text), is_definite

    def is_mistake(self, error: Exception) -> bool:
        """Such an error must not pass as an unknown result: it can hide the very answer that is wrong."""
        trace = _origin(error)
        is_own = trace is not None and trace.tb_frame.f_globals.get("__name__") in ("__main__", __name__)
        kinds = (_Mistake, NameError, TypeError, AttributeError, KeyError, IndexError, ValueError, AssertionError)
        return is_own and type(error) in kinds and not isinstance(error, self.definite)


def run(connect: Callable[[str], Any], definite: _Errors | type[BaseException] = ()) -> None:
    """Answers requests until the run ends.

    `connect(node)` returns an object with a method for each operation. `definite` lists the exceptions after which an
    operation certainly had no effect. After any other exception or a timeout, the object is closed and replaced.
    """
    import json
    import queue  # noqa: F401  # Otherwise its import would delay the first request.
    import threading

    errors = (definite,) if isinstance(definite, type) else tuple(definite)
    replies, lock = os.fdopen(os.dup(1), "w"), threading.Lock()
    os.dup2(2, 1)

    def write(reply: _Json) -> None:
        with lock:
            print(json.dumps(reply), file=replies, flush=True)

    def serve(session: _Session) -> None:
        try:
            session.serve(write)
        except BaseException as error:  # noqa: BLE001
            sys.excepthook(type(error), error, error.__traceback__)
            os._exit(1)

    global _send
    _send = write

    session = None
    for request in map(json.loads, sys.stdin):
        for observe in _observers:
            observe(request)
        if not (session and session.is_free and session.node == request["node"]):
            if session:
                session.requests.put(None)
            session = _Session(connect, errors, request["node"])
            threading.Thread(target=serve, args=[session], daemon=True).start()
        session.is_free = False
        session.requests.put(request)


if _RULES:
    _declare(_importer())
