#!/usr/bin/env python3
"""A set in MongoDB. The argument has the options of the connection. `initiate HOST...` creates the replica set."""

import sys

import pymongo
import splitbrain


class Client:
    def __init__(self, node: str) -> None:
        self.mongo = pymongo.MongoClient(f"mongodb://{node}/?replicaSet=set&timeoutMS=1500&{sys.argv[1]}")
        self.elements = self.mongo.test.elements

    def add(self, element: int) -> None:
        self.elements.insert_one({"_id": element})

    def read(self) -> list[int]:
        return [document["_id"] for document in self.elements.find()]

    def close(self) -> None:
        self.mongo.close()


def initiate(hosts: list[str]) -> None:
    members = [{"_id": number, "host": host} for number, host in enumerate(hosts)]
    # With the default of 10 s, most faults would end before an election.
    settings = {"electionTimeoutMillis": 1000, "heartbeatIntervalMillis": 500}
    admin = pymongo.MongoClient(hosts[0], directConnection=True).admin
    admin.command("replSetInitiate", {"_id": "set", "members": members, "settings": settings})


if sys.argv[1] == "initiate":
    initiate(sys.argv[2:])
else:
    splitbrain.run(Client)
