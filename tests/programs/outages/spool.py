"""A relay stores entries and sends them on to a vault. If 50 are waiting, the wrong relay drops the oldest."""

import time

from wire import RIGHT, ROLE, Journal, ask, background, serve

journal = Journal()
if ROLE == "vault":

    def handle(command, *entries):
        if command == "LIST":
            return " ".join(set(" ".join(journal.lines).split()))
        journal.add(" ".join(entries))
        return "ok"
else:
    sent = 0

    def ship():
        global sent
        while True:
            end = len(journal.lines)
            try:
                if sent < end:
                    ask("vault", "KEEP " + " ".join(journal.lines[sent:end]))
                    sent = max(sent, end)
            except OSError:
                pass
            time.sleep(0.2)

    def handle(command, entry=None):
        global sent
        if command == "LIST":
            return ask("vault", "LIST")
        if len(journal.lines) - max(sent, at_start) >= 50:
            if RIGHT:
                return "unavailable"
            sent = max(sent, at_start) + 1
        journal.add(entry)
        return "ok"

    at_start = len(journal.lines)
    background(ship)
serve(handle)
