"""n2 hangs after 2 s, and never answers again."""

import time

from loads import logged_registers
from net import NAME, RIGHT, Primary, serve

start = time.monotonic()
primary = Primary()


def forward(*words):
    while not RIGHT and time.monotonic() > start + 2:
        time.sleep(1000)
    return primary.ask(*words)


serve(logged_registers() if NAME == "n1" else forward)
