#!/usr/bin/env python3
"""Runs last: each transfer must be in both databases or in none, and no transaction may still be in doubt."""

import psycopg2
from splitbrain import always


def column(host: str, query: str) -> set[str]:
    cursor = psycopg2.connect(host=host, dbname="postgres").cursor()
    cursor.execute(query)
    return {row[0] for row in cursor}


for here, there in ("left", "right"), ("right", "left"):
    prepared = column(there, "SELECT gid FROM pg_prepared_xacts")
    always(not prepared, "no transaction stays prepared", {"server": there, "gid": min(prepared, default=None)})

    # A prepared transaction may still bring a missing transfer.
    missing = column(here, "SELECT id FROM transfers") - column(there, "SELECT id FROM transfers")
    always(len(missing) <= len(prepared), "no transfer is half committed", {"id": min(missing, default=None)})
