#!/usr/bin/env python3
"""A broadcast node that repeats each new value until its neighbours acknowledge it. It tolerates partitions."""

from node import Body, Node

node = Node()
neighbours: list[str] = []
values: set[int] = set()


async def pass_on(neighbour: str, value: int) -> None:
    message = {"type": "broadcast", "message": value}
    while await node.call(neighbour, message, seconds=1) is None:
        pass  # No acknowledgement arrived, so send the value again.


def topology(sender: str, body: Body) -> Body:
    neighbours[:] = body["topology"][node.id]
    return {"type": "topology_ok"}


def broadcast(sender: str, body: Body) -> Body:
    value = body["message"]
    if value not in values:
        values.add(value)
        for neighbour in neighbours:
            if neighbour != sender:
                node.spawn(pass_on(neighbour, value))
    return {"type": "broadcast_ok"}


def read(sender: str, body: Body) -> Body:
    return {"type": "read_ok", "messages": sorted(values)}


node.run({"topology": topology, "broadcast": broadcast, "read": read})
