"""n2 takes the end of the stream from n1 for success."""

from loads import logged_set
from net import NAME, RIGHT, Primary, lines, serve


class Connection(Primary):
    def exchange(self, words):
        if RIGHT or words[0] == "read":
            return super().exchange(words)
        self.send(words)
        return "unknown" if next(lines(self.conn), b"") == b"unknown" else "ok"


serve(logged_set() if NAME == "n1" else Connection().ask)
