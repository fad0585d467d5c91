#!/usr/bin/env python3
"""Lists as rows of a table in MariaDB."""

import pymysql
import splitbrain

DEADLOCK, NOT_READY = 1213, 1047
APPEND = "INSERT INTO lists VALUES (%s, %s) ON DUPLICATE KEY UPDATE items = CONCAT(items, ',', %s)"


class Client:
    def __init__(self, node: str) -> None:
        self.db = pymysql.connect(
            host=node, user="app", database="app", connect_timeout=1, ssl_disabled=True
        )

    def txn(self, steps: list[list[object]]) -> object:
        cursor = self.db.cursor()
        try:
            for step in steps:
                verb, key, value = step
                if verb == "r":
                    cursor.execute("SELECT items FROM lists WHERE id = %s", [key])
                    step[2] = [int(item) for row in cursor for item in row[0].split(",")]
                else:
                    cursor.execute(APPEND, [key, value, value])
        except pymysql.OperationalError as error:
            if error.args[0] in (DEADLOCK, NOT_READY):
                self.db.rollback()
                raise splitbrain.Failed(str(error)) from error
            raise
        self.db.commit()
        return steps

    def close(self) -> None:
        self.db.close()


splitbrain.run(Client)
