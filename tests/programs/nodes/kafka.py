#!/usr/bin/env python3
"""Keeps each log in lin-kv as one list, and all committed offsets as one map. An asyncio task for each request.

`wrong`: the node appends to its cached copy of a log and writes that copy back. Two nodes then assign the same
offset, and they overwrite each other's messages.
"""

import asyncio
import sys
from collections import defaultdict

import node

cached = defaultdict(list)
updating = defaultdict(asyncio.Lock)  # One update for each key at a time, so that the node avoids its own conflicts.


async def call(body):
    reply = asyncio.get_running_loop().create_future()
    node.ask("lin-kv", body, reply.set_result)
    return await reply


async def read(key, default):
    return node.value_of(await call({"type": "read", "key": key}), default)


async def update(key, default, change):
    """Replace a value with change(value) atomically, and return the new value."""
    async with updating[key]:
        while True:
            old = await read(key, default)
            new = change(old)
            if new == old or (await call(node.cas(key, old, new)))["type"] == "cas_ok":
                return new


async def send(body):
    key = "log/" + body["key"]
    if node.WRONG:
        log = cached[key] = [*cached[key], body["msg"]]
        await call({"type": "write", "key": key, "value": log})
    else:
        log = await update(key, [], lambda old: [*old, body["msg"]])
    return {"offset": len(log) - 1}


async def poll(body):
    offsets = body["offsets"]
    logs = await asyncio.gather(*(read("log/" + key, []) for key in offsets))
    return {"msgs": {key: list(enumerate(log))[offsets[key] :] for key, log in zip(offsets, logs)}}


async def commit_offsets(body):
    def advance(old):
        return old | {key: max(offset, old.get(key, 0)) for key, offset in body["offsets"].items()}

    await update("committed", {}, advance)
    return {}


async def list_committed_offsets(body):
    committed = await read("committed", {})
    return {"offsets": {key: committed[key] for key in body["keys"] if key in committed}}


HANDLERS = {handler.__name__: handler for handler in (send, poll, commit_offsets, list_committed_offsets)}


async def handle(request):
    node.reply(request, **await HANDLERS[request["body"]["type"]](request["body"]))


async def main():
    lines = asyncio.StreamReader(limit=1 << 24)
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    tasks = set()
    async for line in lines:
        if request := node.receive(line):
            task = asyncio.create_task(handle(request))
            tasks.add(task)
            task.add_done_callback(tasks.discard)


asyncio.run(main())
