#!/usr/bin/python3
"""Registers in etcd, through gRPC. With the argument `serializable`, a member answers reads from its own state."""

import sys

import etcd3
import splitbrain


class Client:
    def __init__(self, node: str) -> None:
        self.etcd = etcd3.client(node, timeout=1)

    def read(self, key: int) -> object:
        return self.etcd.get(str(key), serializable="serializable" in sys.argv)[0]

    def write(self, key: int, value: int) -> None:
        self.etcd.put(str(key), str(value))

    def cas(self, key: int, old: int, new: int) -> object:
        return self.etcd.replace(str(key), str(old), str(new))

    def close(self) -> None:
        self.etcd.close()


splitbrain.run(Client)
