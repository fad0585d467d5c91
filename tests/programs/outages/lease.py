"""Two replicas compete for a lease, and its holder serves reads from its cache. This is the classic split brain: the
wrong holder goes on while it cannot reach the lease service."""

import time

from wire import RIGHT, ROLE, Journal, Lock, ask, background, now, serve

LEASE = 3
lock = Lock()

if ROLE == "leases":
    # The journal has each write, and a line for each new lease. The number of that line is the token of the lease.
    journal, holder, token, renewed = Journal(), None, 0, now()

    def handle(command, name, own, *words):
        global holder, token, renewed
        with lock:
            if command == "RENEW" and (name == holder or now() - renewed > LEASE):
                if name != holder or int(own) != token:
                    holder, token = name, journal.add(f"lease {name}")
                renewed = now()
                return token
            if command == "GET":
                return dict(map(str.split, journal.lines)).get(words[0], "")
            if command == "PUT" and name == holder and int(own) == token:
                return journal.add(" ".join(words))
            return "unavailable"

else:
    token, valid_until, cache = 0, 0, {}

    def renew():
        global token, valid_until
        while True:
            with lock:
                try:
                    asked = now()
                    granted = int(ask("leases", f"RENEW {ROLE} {token}"))
                    if granted != token:
                        cache.clear()
                    token, valid_until = granted, asked + LEASE / 2
                except OSError:
                    pass
            time.sleep(0.6)

    def handle(command, key, value=None):
        global token
        with lock:
            if not token or RIGHT and now() > valid_until:
                cache.clear()
                return ask("leases", f"GET {ROLE} 0 {key}") if command == "GET" else "unavailable"
            if command == "GET":
                if key not in cache:
                    cache[key] = ask("leases", f"GET {ROLE} {token} {key}")
                return cache[key]
            try:
                ask("leases", f"PUT {ROLE} {token} {key} {value}")
            except OSError:
                # The write may still arrive. A new token makes the lease service refuse it.
                cache.pop(key, None)
                token = 0 if RIGHT else token
                raise
            cache[key] = value
            return "ok"

    background(renew)
serve(handle)
