"""Is correct: it lists a directory again if the time of the directory has changed, or is recent."""

import os
import time

from disk import numbered_files, open_file, sync_path
from net import serve

cache = []
stamp = None


def handle(op, element=0):
    global cache, stamp
    if op == "add":
        os.close(open_file(str(element)))
        sync_path(".")
        return "ok"
    changed = os.stat(".").st_mtime
    if changed != stamp:
        cache = numbered_files()
        stamp = changed if time.time() > changed + 1 else None
    return " ".join(cache)


serve(handle)
