"""Maelstrom's protocol for the test nodes.

Without arguments, each node is correct, also under partitions. The argument `wrong` plants one bug, which shows
without faults. The nodes keep nothing on disk. They expect the services to answer every request.
"""

import itertools
import json
import queue
import sys
import threading
import time

WRONG = "wrong" in sys.argv[1:]
KEY_DOES_NOT_EXIST, PRECONDITION_FAILED, TXN_CONFLICT = 20, 22, 30

name = None
peers = []
lock = threading.RLock()  # Guards standard output. The nodes with threads also guard their state with it.
_message_ids = itertools.count(1)
_callbacks = {}


def send(dest, body):
    with lock:
        sys.stdout.write(json.dumps({"src": name, "dest": dest, "body": body}) + "\n")
        sys.stdout.flush()


def reply(request, **fields):
    """Answer a request. The type of the reply defaults to the type of the request, followed by `_ok`."""
    body = request["body"]
    send(request["src"], {"type": body["type"] + "_ok", **fields, "in_reply_to": body["msg_id"]})


def ask(dest, body, callback):
    """Send a request. The callback gets the body of the reply."""
    with lock:
        message_id = next(_message_ids)
        _callbacks[message_id] = callback
    send(dest, {**body, "msg_id": message_id})


def call(dest, body):
    """Send a request and wait for the body of the reply. Another thread must read the input."""
    replies = queue.Queue()
    ask(dest, body, replies.put)
    return replies.get()


def receive(line):
    """Handle `init` and replies. Return any other message."""
    global name
    message = json.loads(line)
    body = message["body"]
    if "in_reply_to" in body:
        if callback := _callbacks.pop(body["in_reply_to"], None):
            callback(body)
    elif body["type"] == "init":
        name = body["node_id"]
        peers[:] = [other for other in body["node_ids"] if other != name]
        reply(message)
    else:
        return message
    return None


def requests():
    """Yield each request and its body until the input ends."""
    for line in sys.stdin:
        if message := receive(line):
            yield message, message["body"]


def serve(handle):
    """Call a function with each request and its body until the input ends. Hold `lock` during each message.

    The function may be a generator: `reply = yield dest, body` sends a request and waits for the body of the reply.
    The node handles other messages during this time.
    """
    for line in sys.stdin:
        with lock:
            if (request := receive(line)) and (steps := handle(request, request["body"])):
                _resume(steps, None)


def _resume(steps, result):
    try:
        dest, body = steps.send(result)
    except StopIteration:
        return
    ask(dest, body, lambda answer: _resume(steps, answer))


def spawn(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def every(seconds, function):
    """Call a function at intervals, in a thread that holds `lock` during each call."""

    def repeat():
        while True:
            time.sleep(seconds)
            with lock:
                function()

    spawn(repeat)


def value_of(read_reply, default):
    """Return the value in a service's reply to `read`, or the default if the key does not exist."""
    return default if read_reply.get("code") == KEY_DOES_NOT_EXIST else read_reply["value"]


def cas(key, old, new):
    """Return a compare-and-set request that creates a missing key."""
    return {"type": "cas", "key": key, "from": old, "to": new, "create_if_not_exists": True}
