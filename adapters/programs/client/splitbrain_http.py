"""The client behind the keys `put` and `get` of a scenario. Its arguments are these two requests."""

from __future__ import annotations

import http.client
import re
import sys
from urllib.parse import urljoin, urlsplit

import splitbrain

# Stored values have nine digits, so that they stand out in any answer.
OFFSET = 700_000_000
VALUE = re.compile(r"(?<![\d.])7\d{8}(?!\d)")
MISSING = re.compile(r"not.?found|no.?such|not?.?exist", re.IGNORECASE)
# Many small stores report an error with the status 200.
FAILURE = re.compile(
    r"""err(or)?\b(?!["']?: ?(null|false|""|0))|fail|time.?out|(ok|success)["']?: ?false""", re.IGNORECASE
)
NO_LEADER = re.compile(r"\b(not?|wrong)[ _-]?(the |a )?leader|leader.not|redirect", re.IGNORECASE)
MOST_REDIRECTS = 5


class Store:
    def __init__(self, node: str) -> None:
        self.node = node

    def send(self, request: str, key: int, value: int) -> tuple[int, str]:
        number, port = splitbrain._places[self.node]
        names = {"key": f"k{key}", "value": value, "name": self.node, "number": number, "index": number - 1}
        for name, text in {**names, "port": port}.items():
            request = request.replace(f"{{{name}}}", str(text))
        method, url, body = [*request.split(" ", 2), ""][:3]
        form = "application/x-www-form-urlencoded" if "=" in body else "text/plain"
        headers = {"Content-Type": "application/json" if body.startswith(("{", "[")) else form} if body else {}
        for _ in range(MOST_REDIRECTS):
            parts = urlsplit(url)
            connection = http.client.HTTPConnection(parts.netloc)
            try:
                connection.request(method, parts._replace(scheme="", netloc="").geturl(), body or None, headers)
                answer = connection.getresponse()
                has_length = answer.length is not None or answer.chunked
                content = answer.read().decode(errors="replace")
            finally:
                connection.close()
            if not has_length and not content and answer.status == 200 and value == 0:
                raise OSError("the connection was closed before the value")
            if answer.status not in (301, 302, 307, 308):
                return answer.status, content
            url = urljoin(url, answer.getheader("Location"))
        raise OSError("too many redirects")

    def write(self, key: int, value: int) -> None:
        status, content = self.send(sys.argv[1], key, OFFSET + value)
        if status >= 300 or status == 202 or FAILURE.search(content) or NO_LEADER.search(content):
            raise OSError(f"status {status}: {content[:200]}")

    def read(self, key: int) -> int | None:
        status, content = self.send(sys.argv[2], key, 0)
        values = set(VALUE.findall(content))
        is_answer = status < 300 and not FAILURE.search(content)
        if not NO_LEADER.search(content):
            if is_answer and len(values) == 1:
                return int(values.pop()) - OFFSET
            if not values and (is_answer or status == 404 or MISSING.search(content)):
                return None
        raise splitbrain.Failed(f"status {status}: {content[:200]}")


splitbrain.run(Store)
