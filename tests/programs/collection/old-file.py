"""Is correct with the defaults of Linux: its unsynced file is two minutes old at the power cut."""

import os

from disk import load, store
from loads import logged_set
from net import serve

if not os.path.exists("id"):
    store("id", b"7", sync=False)
assert load("id") == b"7"
serve(logged_set())
