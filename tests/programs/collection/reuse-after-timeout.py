"""n2 keeps its connection after a timeout, and takes a late answer for the next one."""

from loads import logged_registers
from net import NAME, RIGHT, Primary, serve


class Connection(Primary):
    def failed(self, error):
        if RIGHT or not isinstance(error, TimeoutError):
            super().failed(error)


serve(logged_registers() if NAME == "n1" else Connection().ask)
