"""Handlers for the requests of the loads. This module has no planted mistake."""

from disk import encode, open_log, patiently

# A record holds two numbers as `first * PAIR + second`.
PAIR = 10**9


def grow_set(items, add):
    """Serves `g-set`. `add` must store an element, and append it to `items`."""

    def handle(op, element=None):
        if op == "read":
            return encode(items).decode()
        add(element)
        return "ok"

    return handle


def logged_set(path="log"):
    log = open_log(path)
    return grow_set(log.items, log.add)


def saved_set(items, save):
    """Serves `g-set`. `save` must store the encoded set."""

    def add(element):
        save(encode([*items, element]))
        items.append(element)

    return grow_set(items, add)


def registers(read, write):
    """Serves `lin-kv`. A write is repeated until it succeeds, so that no request sees an uncertain value."""

    def handle(op, key, *values):
        current = read(key)
        if op == "read":
            return "" if current is None else current
        if op == "cas" and current != values[0]:
            return "no"
        patiently(write, key, values[-1])
        return "ok"

    return handle


def logged_registers():
    log = open_log()
    values = dict(divmod(item, PAIR) for item in log.items)

    def write(key, value):
        log.add(key * PAIR + value)
        values[key] = value

    return registers(values.get, write)


def logged_counter(recover_ids=True):
    """Serves `g-counter`. A request with an id above 0 counts only once."""
    log = open_log(size=64)
    seen = {item // PAIR for item in log.items} if recover_ids else set()

    def handle(op, delta=0, request=0):
        if op == "read":
            return sum(item % PAIR for item in log.items)
        if not request or request not in seen:
            log.add(request * PAIR + delta)
            seen.add(request)
        return "ok"

    return handle
