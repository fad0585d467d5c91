"""n2 waits for the answer of n1 without a timeout, and holds its lock."""

from loads import logged_registers
from net import NAME, RIGHT, Primary, serve


class Connection(Primary):
    def connect(self):
        conn = super().connect()
        if not RIGHT:
            conn.settimeout(None)
        return conn


serve(logged_registers() if NAME == "n1" else Connection().ask)
