#!/usr/bin/env python3
"""A set as a table of PostgreSQL. Each client prefers its own node, and else takes any that accepts writes."""

import psycopg2
import splitbrain


class Client:
    def __init__(self, node: str) -> None:
        hosts = ",".join([node, *(other for other in splitbrain.NODES if other != node)])
        self.db = psycopg2.connect(host=hosts, user="postgres", target_session_attrs="read-write", connect_timeout=2)
        self.db.autocommit = True
        self.cursor = self.db.cursor()

    def add(self, element: int) -> None:
        self.cursor.execute("INSERT INTO elements VALUES (%s)", [element])

    def read(self) -> object:
        self.cursor.execute("SELECT element FROM elements")
        return [row[0] for row in self.cursor]

    def close(self) -> None:
        self.db.close()


splitbrain.run(Client)
