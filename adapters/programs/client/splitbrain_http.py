"""The client behind the keys `put` and `get` of a scenario. Its arguments are these two requests.

It knows no words. It learns what answers mean by trying keys of its own, and shares these lessons with the other
clients. `src/workload/store_answers.rs` gets its reports. It runs on Python 3.7.
"""

from __future__ import annotations

import base64
import contextlib
import http.client
import json
import os
import random
import re
import string
import sys
import threading
import time
from collections import Counter
from urllib.parse import quote, unquote_to_bytes, urljoin, urlsplit

import splitbrain

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

# Stored values have nine digits, so that they stand out in any answer.
OFFSET = 700_000_000
VALUE = re.compile(r"(?<![\d.])7\d{8}(?!\d)")
# A word with a digit can vary between answers of one meaning, such as an index, a time or an id.
VARIABLE = re.compile(r"\b(?:[^\W\d]+[-.])*\w*\d\w*(?:[-.]\w+)*")
# A clock can stand still during a whole lesson, and would then look like a code.
CLOCK = re.compile(r"(?:\d\d:\d\d:\d\d|(?<![\w.-])[1-4]\d{9,18}(?![\w-]))(?:\.\d+)?")
MOST_REDIRECTS = 5
# The number of answers that must agree in a lesson.
SAMPLES = 3
# An unknown answer is no passing error if this many more reads give no result.
REPEATS = 5
# In seconds: how long a lesson waits until a write shows, at first and at most.
LEAST_PATIENCE, MOST_PATIENCE = 0.02, 2.0

MISSING, WRITTEN, REFUSED = "missing", "written", "refused"
NETWORK_ERRORS = (OSError, http.client.HTTPException)


class Answer:
    """Its shape is its text without the variables."""

    def __init__(self, status: int, body: str, key: int, sent: int | None) -> None:
        self.status = status
        self.text = f"{status} {body.strip()[:200]}".strip()

        with contextlib.suppress(ValueError):
            body = json.dumps(json.loads(body, parse_float=str), sort_keys=True, ensure_ascii=False)
        body = CLOCK.sub("0time", body)

        # An echo of the request is the same variable in each answer.
        body = re.sub(rf"k{key}(?!\d)", "0key", body)
        if sent is not None:
            body = body.replace(str(sent), "0value")

        self.shape = f"{status} {VARIABLE.sub('#', body.strip())}".strip()
        self.variables: list[str] = VARIABLE.findall(body)

    def is_success(self) -> bool:
        """202 only promises an attempt, and 303 points to the result of a write."""
        return (self.status < 300 and self.status != 202) or self.status == 303

    def places_of(self, value: int) -> list[int]:
        return [place for place, word in enumerate(self.variables) if str(value) in word]


class Forms:
    """What all clients have learnt."""

    def __init__(self) -> None:
        # By meaning and shape: the words that each variable has had.
        self.words: dict[tuple[str, str], list[set[str]]] = {}
        # By shape: the variable that has the value.
        self.places: dict[str, int] = {}
        # A key of a lesson, and its value.
        self.witness: list[int] = []

    def add(self, lesson: dict[str, Any]) -> None:
        for meaning, shape, variables in lesson["samples"]:
            known = self.words.setdefault((meaning, shape), [set() for _ in variables])
            for words, word in zip(known, variables):
                words.add(word)

        self.places.update(lesson.get("places", {}))
        self.witness = lesson.get("witness", self.witness)

    def means(self, meaning: str, answer: Answer) -> bool:
        """A number can be an error code, so it may vary only if it has varied. Even then, 0 can mean "none"."""
        known = self.words.get((meaning, answer.shape))
        return known is not None and all(
            word in words or (len(words) >= SAMPLES and word != "0") for words, word in zip(known, answer.variables)
        )

    def value(self, answer: Answer) -> int | None:
        place = self.places.get(answer.shape)
        values = [] if place is None else VALUE.findall("".join(answer.variables[place : place + 1]))
        return int(values[0]) if len(values) == 1 else None

    def can_read(self, answer: Answer) -> bool:
        return self.value(answer) is not None or self.means(MISSING, answer)

    def has_damaged_value(self, answer: Answer) -> bool:
        """Whether it has a value in an unknown place, or a blank or another number in the place of the value."""
        frames = [re.sub(r'null|[#"\s]', "", shape) for shape in [answer.shape, *self.places]]
        is_blank = frames[0] in frames[1:] and (MISSING, answer.shape) not in self.words
        has_value = any(VALUE.fullmatch(word) for word in answer.variables)
        return has_value or (is_blank and not self.means(REFUSED, answer))


class NoLesson(Exception):
    """The answers prove nothing. The node may be a follower, or may have no leader yet."""


def require(condition: object) -> None:
    if not condition:
        raise NoLesson


def are_steady(answers: list[Answer]) -> bool:
    """Each variable must stay, or change freely. Just two words can be a success and an error."""
    columns = zip(*(answer.variables for answer in answers))
    return len({answer.shape for answer in answers}) == 1 and all(len(set(words)) != 2 for words in columns)


def report(kind: str, content: object) -> None:
    splitbrain._send({"about_answers": kind, "content": content})


def fresh_key() -> int:
    return random.randrange(800_000_000, 1_000_000_000)


class Response(http.client.HTTPResponse):
    def _read_status(self) -> tuple[str, int, str]:
        """The library skips only the interim status 100."""
        version, status, reason = super()._read_status()  # type: ignore[misc]
        return version, 100 if status < 200 else status, reason


def escaped(text: bytes) -> str:
    """Percent-encodes what a request line cannot have. Escapes that the text already has stay as they are."""
    return quote(text, safe=string.punctuation)


def take_credentials(url: str) -> tuple[str, dict[str, str]]:
    """Returns the URL without its user and password, and the header of Basic authentication for them."""
    credentials, at, _ = urlsplit(url).netloc.rpartition("@")
    if not at:
        return url, {}
    user, _, password = credentials.partition(":")
    token = base64.b64encode(unquote_to_bytes(f"{user}:{password}")).decode()
    return url.replace(f"{credentials}@", "", 1), {"Authorization": f"Basic {token}"}


def exchange(method: str, url: str, body: bytes, login: dict[str, str]) -> tuple[http.client.HTTPResponse, str]:
    text = "text/plain" if body.isascii() else "text/plain; charset=utf-8"
    form = "application/x-www-form-urlencoded" if b"=" in body else text
    headers = {"Content-Type": "application/json" if body.startswith((b"{", b"[")) else form} if body else {}

    # A request always has a path, and never a fragment (RFC 9112, 3.2.1).
    parts = urlsplit(url)
    target = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")

    with contextlib.closing(http.client.HTTPConnection(parts.netloc)) as connection:
        connection.response_class = Response
        connection.request(method, target, body or None, {**headers, **login})
        response = connection.getresponse()
        return response, response.read().decode(errors="replace")


def send(request: str, node: str, key: int, value: int | None) -> tuple[http.client.HTTPResponse, Answer]:
    number, port = memory.places[node]
    names = {"key": f"k{key}", "value": value, "name": node, "number": number, "index": number - 1, "port": port}
    for name, text in names.items():
        request = request.replace(f"{{{name}}}", str(text))
    method, url, text = [*request.split(" ", 2), ""][:3]

    # The arguments are in UTF-8, whatever the locale is. All nodes are one store, so redirects keep the login.
    body = os.fsencode(text)
    url, login = take_credentials(escaped(os.fsencode(url)))

    for _ in range(MOST_REDIRECTS):
        response, content = exchange(method, url, body, login)
        location = response.getheader("Location")
        if response.status not in (301, 302, 303, 307, 308) or not location:
            return response, Answer(response.status, content, key, value)

        # A follower points to another server, and a result is on the same one. After a POST, 302 can stand for 303.
        target = urljoin(url, escaped(location.encode("latin-1")))
        is_see_other = response.status == 303 or (response.status == 302 and method == "POST")
        if is_see_other and value is not None and urlsplit(target).netloc == urlsplit(url).netloc:
            return response, Answer(303, target.partition(urlsplit(url).netloc)[2], key, value)

        if response.status == 303:
            method, body = "GET", b""
        url = target
    raise OSError("too many redirects")


def put(node: str, key: int, value: int) -> Answer:
    return send(sys.argv[1], node, key, value)[1]


def get(node: str, key: int) -> Answer:
    response, answer = send(sys.argv[2], node, key, None)

    # A crash can cut an answer without a length. The node then gives no second one.
    has_length = response.length is not None or response.chunked
    is_doubtful = answer.text == "200" or (forms.witness and answer.is_success() and not forms.can_read(answer))
    return send(sys.argv[2], node, key, None)[1] if is_doubtful and not has_length else answer


class Lesson:
    """An experiment at one node. Nothing of it counts unless all its steps succeed."""

    def __init__(self, node: str) -> None:
        self.node = node
        self.samples: list[tuple[str, str, list[str]]] = []
        self.places: dict[str, int] = {}
        self.witness = forms.witness
        # The last answer to each step, for the report.
        self.seen: dict[str, str] = {}

    def try_all(self) -> None:
        missing = []
        created = []
        for _ in range(SAMPLES):
            missing.append(self.read_fresh_key())
            created.append(self.write(None))
        self.accept(WRITTEN, created)

        self.accept(WRITTEN, [self.write(self.witness[0]) for _ in range(SAMPLES)])
        self.accept(MISSING, [*missing, self.read_fresh_key()])

    def try_writes(self) -> None:
        """For answers that have changed, as in a new term."""
        created = [self.write(None) for _ in range(SAMPLES)]
        replaced = [self.write(self.witness[0]) for _ in range(SAMPLES)]

        for answers in (created, replaced):
            if not are_steady(answers) and all((WRITTEN, it.shape) not in forms.words for it in answers):
                report("unreadable", f"{self.node} took writes, but its answers vary: {answers[0].text}")
            self.accept(WRITTEN, answers)

    def try_reads(self) -> None:
        """For a node that may take no writes. Values between the answers for fresh keys show that it serves."""
        key, value = self.witness
        missing = []
        for _ in range(SAMPLES + 1):
            require(any(self.shows(get(self.node, key), value) for _ in range(2)))
            missing.append(self.read_fresh_key())
        self.accept(MISSING, missing)

    def read_fresh_key(self) -> Answer:
        # An error at each nth request must not meet this step each time.
        if random.random() < 0.3:
            get(self.node, fresh_key())

        for _ in range(SAMPLES):
            answer = get(self.node, fresh_key())
            self.seen["`get` of a fresh key"] = answer.text
            if answer.status < 500:
                return answer
        raise NoLesson

    def write(self, old_key: int | None) -> Answer:
        """Returns the answer to a write that a read has shown. Only a node that has served gets further attempts."""
        for _ in range(SAMPLES if self.places else 1):
            key = old_key or fresh_key()
            value = random.randrange(OFFSET + 90_000_000, OFFSET + 100_000_000)
            answer = put(self.node, key, value)
            self.seen["`put`"] = answer.text

            if answer.is_success() and self.await_value(key, value):
                self.witness = [key, value]
                return answer
            if (WRITTEN, answer.shape, answer.variables) in self.samples:
                # It may have dropped the write. That is for the checker to find.
                return answer
            memory.see_refusal(answer)
        raise NoLesson

    def await_value(self, key: int, value: int) -> bool:
        pause = LEAST_PATIENCE
        while True:
            answer = get(self.node, key)
            self.seen["`get` of the written key"] = answer.text
            if self.shows(answer, value):
                memory.patience = min(pause, MOST_PATIENCE)
                return True

            # A follower's refusal must not take so long that it looks like silence.
            is_hopeless = forms.witness and not self.places
            if pause > (LEAST_PATIENCE if is_hopeless else memory.patience):
                memory.patience = min(2 * memory.patience, MOST_PATIENCE)
                return False
            time.sleep(pause / 2)
            pause *= 2

    def shows(self, answer: Answer, value: int) -> bool:
        places = answer.places_of(value)
        if not (places and answer.is_success()):
            return False

        if self.witness and self.witness[1] != value and answer.places_of(self.witness[1]):
            report("unreadable", f"{self.node} answered `get` with two values: {answer.text}")
            raise NoLesson
        require(VALUE.findall(answer.variables[places[0]]) == [str(value)])
        self.places[answer.shape] = places[0]
        return True

    def accept(self, meaning: str, answers: list[Answer]) -> None:
        require(are_steady(answers))
        self.samples += [(meaning, answer.shape, answer.variables) for answer in answers]

    def finish(self) -> None:
        # Under faults, a new shape can be a timeout of writes that still take effect, or the result of a loss.
        new = [shape for meaning, shape, _ in self.samples if (meaning, shape) not in forms.words]
        if new and forms.witness and (memory.has_faults or self.node in memory.teachers):
            for kind in ("unreadable", "ambiguous"):
                report(kind, f"{self.node} served, but with a new form of answer: {new[0]}")
            return

        if any(meaning == WRITTEN for meaning, _, _ in self.samples):
            memory.teachers.add(self.node)
        lesson = {"samples": self.samples, "places": self.places, "witness": self.witness}
        forms.add(lesson)
        report("lesson", lesson)


class Memory:
    """What this client keeps across its connections."""

    def __init__(self) -> None:
        # The number and the port of each node.
        self.places: dict[str, list[int]] = {}
        self.has_faults = False
        self.patience = LEAST_PATIENCE
        # The nodes that have served a lesson with writes.
        self.teachers: set[str] = set()
        self.refusals: list[Answer] = []
        # How often each node has given each unknown shape.
        self.surprises: Counter[tuple[str, str]] = Counter()
        # A lesson goes on after its operation has timed out.
        self.learning = threading.Lock()

    def see_request(self, request: dict[str, Any]) -> None:
        self.places[request["node"]] = request["place"]
        self.has_faults = request["has_faults"]
        for lesson in request["lessons"]:
            forms.add(lesson)

        for answer in self.refusals:
            if forms.means(MISSING, answer) and not forms.means(WRITTEN, answer):
                report("ambiguous", f"a refused `put` and a missing key have the same answer: {answer.text}")

    def see_refusal(self, answer: Answer) -> None:
        if answer.status < 500 and not forms.means(REFUSED, answer):
            forms.add({"samples": [(REFUSED, answer.shape, answer.variables)]})
            self.refusals.append(answer)

    def is_worth_a_lesson(self, node: str, answer: Answer) -> bool:
        """A node that keeps refusing gets one at the 1st, 2nd, 4th, 8th time, and so on."""
        self.surprises[node, answer.shape] += 1
        count = self.surprises[node, answer.shape]
        return count & (count - 1) == 0


class Store:
    def __init__(self, node: str) -> None:
        self.node = node

    def learn(self, experiment: Callable[[Lesson], None]) -> bool:
        """Returns whether the node has served a whole lesson."""
        if not memory.learning.acquire(blocking=False):
            return False

        lesson = Lesson(self.node)
        try:
            experiment(lesson)
            lesson.finish()
            return True
        except NoLesson:
            return False
        except http.client.BadStatusLine as error:
            # The port may be that of another protocol. A closed connection is an `OSError` too.
            if not isinstance(error, OSError):
                lesson.seen["a request"] = f"{error.args[0].strip()[:200]!r}, which is not HTTP"
            raise
        finally:
            memory.learning.release()
            if lesson.seen and not forms.witness:
                report("attempt", [f"{self.node} answered {step} with {text}" for step, text in lesson.seen.items()])

    def prepare(self) -> None:
        try:
            is_ready = forms.witness or self.learn(Lesson.try_all)
        except NETWORK_ERRORS as error:
            raise splitbrain.Failed(f"{type(error).__name__}: {error}") from error
        if not is_ready:
            raise splitbrain.Failed("no write has been read back yet")

    def write(self, key: int, value: int) -> None:
        self.prepare()
        answer = put(self.node, key, OFFSET + value)

        if answer.is_success() and not forms.means(WRITTEN, answer) and memory.is_worth_a_lesson(self.node, answer):
            self.learn(Lesson.try_writes)
        if forms.means(WRITTEN, answer):
            memory.surprises.pop((self.node, answer.shape), None)
            return

        memory.see_refusal(answer)
        report("unknown", answer.shape)
        raise OSError(f"status {answer.text}")

    def read(self, key: int) -> int | None:
        self.prepare()
        answer = get(self.node, key)

        may_be_result = answer.is_success() or answer.status in (404, 410) or (MISSING, answer.shape) in forms.words
        if may_be_result and not forms.can_read(answer) and self.may_hide_loss(key, answer):
            report("unreadable", f"{self.node} answered `get` of k{key} with {answer.text}")
        if not forms.can_read(answer):
            report("unknown", answer.shape)
            raise splitbrain.Failed(f"status {answer.text}")

        memory.surprises.pop((self.node, answer.shape), None)
        value = forms.value(answer)
        return None if value is None else value - OFFSET

    def may_hide_loss(self, key: int, answer: Answer) -> bool:
        """Studies an unknown answer. It is harmless if a lesson explains it, if it passes, or if the node refuses."""
        stays = serves = False
        if memory.is_worth_a_lesson(self.node, answer):
            with contextlib.suppress(*NETWORK_ERRORS):
                stays = self.repeats(key, answer)
                serves = stays and (self.learn(Lesson.try_reads) or self.learn(Lesson.try_all))

        if forms.can_read(answer):
            return False
        if forms.has_damaged_value(answer):
            return True

        seems_missing = not answer.is_success() or (MISSING, answer.shape) in forms.words
        return stays and not forms.means(REFUSED, answer) and (serves or seems_missing)

    def repeats(self, key: int, answer: Answer) -> bool:
        """Other errors may come in between."""
        same = 0
        for _ in range(REPEATS):
            other = get(self.node, key)
            if forms.can_read(other):
                return False
            same += other.shape == answer.shape
        return 2 * same > REPEATS


forms = Forms()
memory = Memory()
splitbrain._observers.append(memory.see_request)
splitbrain.run(Store)
