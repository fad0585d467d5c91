"""Is correct: it writes 700 MiB in all, but never has more than one file of 1 MiB."""

import os
import time

from disk import store

print("ready", flush=True)
time.sleep(1.5)
for _ in range(700):
    store("/tmp/spill-file", b"x" * (1 << 20), sync=False)
    os.unlink("/tmp/spill-file")
    time.sleep(0.001)
time.sleep(1000)
