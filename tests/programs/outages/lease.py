"""Two replicas compete for a lease, and its holder serves reads from its copy. This is the classic split brain: the
wrong holder goes on while it cannot reach the lease service."""

import time

from wire import RIGHT, ROLE, Journal, Lock, ask, background, now, serve

LEASE = 3
lock = Lock()

if ROLE == "leases":
    # The journal has each write, and a line for each new lease. The number of that line is the token of the lease.
    journal, holder, token = Journal(), None, 0
    # After a restart, an earlier lease may still be valid.
    renewed = now() if journal.lines else now() - LEASE

    def handle(command, *words):
        global holder, token, renewed
        with lock:
            if command == "GET":
                return dict(map(str.split, journal.lines)).get(words[0], "")
            name, has_token = words[0], (words[0], int(words[1])) == (holder, token)
            if command == "PUT":
                return journal.add(" ".join(words[2:])) if has_token else "unavailable"
            if name != holder and now() - renewed <= LEASE:
                return 0
            renewed = now()
            if has_token:
                return token
            holder, token = name, journal.add(f"lease {name}")
            return ",".join([str(token), *journal.lines])

else:
    # A key leaves the copy while a write of it may be under way.
    token, valid_until, copy, doubted = 0, 0, {}, set()
    # The tokens under which a write has failed. It may still arrive, so the holder asks for a new token and copy.
    lost_writes = set()

    def renew():
        global token, valid_until, copy, doubted
        while True:
            try:
                asked = now()
                granted, *lines = ask("leases", f"RENEW {ROLE} {0 if token in lost_writes else token}").split(",")
                with lock:
                    if lines:
                        copy, doubted = dict(map(str.split, lines)), set()
                    token, valid_until = int(granted), asked + LEASE / 2
            except OSError:
                pass
            time.sleep(0.3)

    def handle(command, key, value=None):
        with lock:
            holds = token and now() < valid_until
            goes_on = token and now() > valid_until + LEASE / 2 and not RIGHT
            if command == "GET" and (holds and key not in doubted or goes_on):
                return copy.get(key, "")
            own = token
            if command == "PUT":
                if not holds or key in doubted:
                    return "unavailable"
                doubted.add(key)
        if command == "GET":
            return ask("leases", f"GET {key}")

        try:
            ask("leases", f"PUT {ROLE} {own} {key} {value}")
        except OSError:
            lost_writes.add(own)
            raise
        with lock:
            if own == token:
                copy[key] = value
                doubted.discard(key)
        return "ok"

    background(renew)
serve(handle)
