"""A gateway reports each third use, and ignores a timeout of that report. The wrong one keeps the connection."""

from wire import RIGHT, ROLE, Link, Lock, serve

if ROLE == "backend":
    serve(lambda command, word: word if command == "FETCH" else "00")

link, uses, lock = None, 0, Lock()


def handle(command, word):
    global link, uses
    with lock:
        try:
            link = link or Link("backend", timeout=1)
            link.ask("AUTH gateway")
            uses += 1
            try:
                if uses % 3 == 0:
                    link.ask("INCR uses")
            except TimeoutError:
                if RIGHT:
                    link = Link("backend", timeout=1)
            return link.ask(f"FETCH {word}")
        except OSError:
            link = None
            raise


serve(handle)
