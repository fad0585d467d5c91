"""A roster forgets a member that is silent for 15 s. The wrong member joins only when it starts."""

import sys
import time

from wire import RIGHT, ROLE, Journal, Lock, ask, now, serve

if ROLE == "roster":
    journal, lock, heard = Journal(), Lock(), {}
    for change, name in map(str.split, journal.lines):
        heard.update({name: now()}) if change == "in" else heard.pop(name)

    def handle(command, name=None):
        with lock:
            for silent in [other for other in heard if now() - heard[other] > 15]:
                journal.add(f"out {silent}")
                del heard[silent]
            if command == "JOIN":
                journal.add(f"in {name}")
            elif command == "COUNT":
                return len(heard)
            elif name not in heard:
                return "unknown"
            heard[name] = now()
            return "ok"

    serve(handle)
elif ROLE == "check":
    sys.exit(0 if ask("roster", "COUNT") == "2" else "a member is missing")
else:
    print("started", flush=True)
    has_joined = False
    while True:
        try:
            answer = ask("roster", f"BEAT {ROLE}" if has_joined else f"JOIN {ROLE}")
            has_joined = answer == "ok" or not RIGHT
        except OSError:
            pass
        time.sleep(1)
