"""A source waits for its mirror, unless that has been silent for 4 s. The wrong mirror then still answers reads."""

import time

from wire import RIGHT, ROLE, Journal, ask, background, now, serve

if ROLE == "source":
    journal, copied, heard = Journal(), 0, now()

    def handle(command, *words):
        global copied, heard
        if command == "PULL":
            copied, heard = int(words[0]), now()
            return ",".join(journal.lines[copied:])
        place = journal.add(" ".join(words))
        while copied < place and now() - heard < 4:
            time.sleep(0.1)
        return "ok"
else:
    values, count, fresh = {}, 0, None

    def pull():
        global count, fresh
        while True:
            try:
                asked = now()
                lines = [line.split() for line in ask("source", f"PULL {count}").split(",") if line]
                values.update(lines)
                count, fresh = count + len(lines), asked
            except OSError:
                pass
            time.sleep(0.1)

    def handle(command, key):
        is_stale = fresh is None or RIGHT and now() - fresh > 2
        return "unavailable" if is_stale else values.get(key, "")

    background(pull)
serve(handle)
