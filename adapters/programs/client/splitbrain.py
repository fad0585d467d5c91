"""Turns a class into a client of the protocol `server`. Each client can import this module.

    class Client:
        def __init__(self, node): ...   # connects to this host
        def read(self, key): ...        # one method for each operation of the workload
        def close(self): ...            # optional

    splitbrain.run(Client)

An exception means that the result is unknown, unless it is `Failed` or listed in `definite`.
"""

import functools
import json
import os
import queue
import re
import sys
import threading
from collections.abc import Callable, Coroutine
from typing import Any

NODES = os.environ.get("SPLITBRAIN_NODES", "").split(",")
"""The host names of all nodes that clients ask."""

_Json = dict[str, Any]
_Errors = tuple[type[BaseException], ...]

# The fields of requests, in the order of the arguments.
_ARGUMENTS = ("key", "value", "from", "to", "element", "delta", "message", "msg", "txn", "echo", "offsets", "keys")
# The field of a reply that has the result.
_RESULTS = {"read": "value", "txn": "txn", "send": "offset", "poll": "msgs", "list_committed_offsets": "offsets"}
# The codes of Maelstrom's errors.
_FAILED, _UNKNOWN, _MISMATCH = 11, 13, 22


class Failed(Exception):
    """The operation had no effect, and will never have one."""


class _Mistake(Exception):
    """The client itself is wrong."""


def _plain(value: Any) -> Any:
    """Workloads write whole numbers, and most libraries return them as text."""
    if isinstance(value, bytes | bytearray | memoryview):
        value = bytes(value).decode(errors="replace")
    if isinstance(value, str):
        return int(value) if re.fullmatch(r"-?[0-9]+", value) else value
    if isinstance(value, dict):
        return {str(_plain(key)): _plain(item) for key, item in value.items()}
    return [_plain(item) for item in value] if hasattr(value, "__iter__") else value


@functools.cache
def _event_loop() -> Callable[[Any], Any]:
    """It also runs between requests, so that a library can keep its connections alive."""
    import asyncio  # Only here, because it is slow to load.

    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return lambda work: asyncio.run_coroutine_threadsafe(work, loop).result()


def _awaited(value: Any) -> Any:
    return _event_loop()(value) if isinstance(value, Coroutine) else value


def _error(code: int, text: str) -> _Json:
    return {"type": "error", "code": code, "text": text}


def _reply(kind: str, result: Any) -> _Json:
    reply: _Json = {"type": f"{kind}_ok"}
    if kind == "cas":
        if result not in (True, False):
            raise _Mistake(f"`cas` must return True or False, not {result!r}")
        return reply if result else _error(_MISMATCH, "the key has another value")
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
        self.connect, self.definite, self.node = connect, definite, node
        self.client: Any = None
        self.requests: queue.SimpleQueue[_Json | None] = queue.SimpleQueue()
        self.is_free = True

    def serve(self, write: Callable[[_Json], None]) -> None:
        while request := self.requests.get():
            reply, is_usable = self.execute(request)
            self.is_free = is_usable
            write({**reply, "in_reply_to": request["msg_id"]})
            if not is_usable:
                break
        try:
            if hasattr(self.client, "close"):
                _awaited(self.client.close())
        except Exception as error:  # noqa: BLE001
            print(f"close: {error!r}")

    def execute(self, request: _Json) -> tuple[_Json, bool]:
        """Returns the reply, and whether the connection can take another request."""
        kind = request["type"]
        try:
            if self.client is None:
                self.client = _awaited(self.connect(self.node))
            if not hasattr(self.client, kind):
                raise _Mistake(f"the workload needs the method `{kind}`")
            result = getattr(self.client, kind)(*(request[name] for name in _ARGUMENTS if name in request))
            return _reply(kind, _awaited(result)), True
        except Exception as error:
            if self.is_mistake(error):
                raise
            text = f"{type(error).__name__}: {error}"
            print(f"{kind} at {self.node}: {' '.join(text.split())}")
            is_definite = isinstance(error, (Failed, *self.definite))
            has_no_effect = is_definite or self.client is None or kind == "read"
            return _error(_FAILED if has_no_effect else _UNKNOWN, text), is_definite

    def is_mistake(self, error: Exception) -> bool:
        """Such an error must not pass as an unknown result: it can hide the very answer that is wrong."""
        trace = error.__traceback__
        while trace and trace.tb_next:
            trace = trace.tb_next
        is_own = trace is not None and trace.tb_frame.f_globals.get("__name__") in ("__main__", __name__)
        kinds = (_Mistake, NameError, TypeError, AttributeError, KeyError, IndexError, ValueError, AssertionError)
        return is_own and type(error) in kinds and not isinstance(error, self.definite)


def run(connect: Callable[[str], Any], definite: _Errors | type[BaseException] = ()) -> None:
    """Answers requests until the run ends.

    `connect(node)` returns an object with a method for each operation. `definite` lists the exceptions after which an
    operation certainly had no effect. After any other exception, and after a timeout, the object is closed and replaced.
    """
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

    session = None
    for request in map(json.loads, sys.stdin):
        if not (session and session.is_free and session.node == request["node"]):
            if session:
                session.requests.put(None)
            session = _Session(connect, errors, request["node"])
            threading.Thread(target=serve, args=[session], daemon=True).start()
        session.is_free = False
        session.requests.put(request)
