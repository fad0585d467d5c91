"""Runs an unchanged Python program in virtual time: python3 -B lockstep.py PROGRAM [ARGS], or lockstep.py --check.

The simulator writes "SEED NOW WALL" as the first turn, and "NOW WALL LINE" as each later one. LINE may be empty. When
all threads wait, the launcher writes a zero byte and the time of the next timer (0 for none). Each of these ends with
a newline, and times are in nanoseconds. Threads are real, but only one runs at a time, and the seed chooses which.
The syntax is that of Python 3.8, so that old versions reach the version check.
"""

from __future__ import annotations

import _random
import _thread
import builtins
import io
import os
import select
import stat
import sys
import time

TYPE_CHECKING = False  # Importing typing would slow down every start.
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any, NoReturn

VERSION = sys.version_info[:2]
if sys.implementation.name != "cpython" or not (3, 11) <= VERSION <= (3, 14):
    print(f"splitbrain supports CPython 3.11 to 3.14, but this is Python {sys.version.split()[0]}.", file=sys.stderr)
    sys.exit(1)
if sys.argv[1:] == ["--check"]:
    print("{}.{}.{}".format(*sys.version_info), os.path.abspath(sys.executable), sep="\n")
    sys.exit(0)

TICK = 1000  # Each reading of a clock takes this many nanoseconds, so two readings differ.
# A thread that polls would stop virtual time. Calls that can be part of a polling loop therefore have a cost.
# A thread that spends its budget without waiting sleeps for NAP seconds, or until something else happens.
BUDGET, NAP = 1000, 0.005
CALL, YIELD, EMPTY_QUEUE, EMPTY_POLL = 1, 10, 50, 300

real_lock, real_start, real_select = _thread.allocate_lock, _thread.start_new_thread, select.select
real_open, real_read, real_write, real_set_blocking = io.open, os.read, os.write, os.set_blocking
real_kill, real_pid = os.kill, os.getpid()


def patch(owner: object, **values: object) -> None:
    """Replaces attributes. Like a built-in function, a function of a module does not bind when a class stores it."""
    for name, value in values.items():
        unbound = type(value) is type(patch) and not isinstance(owner, type)
        setattr(owner, name, staticmethod(value) if unbound and callable(value) else value)


class Simulator:
    """Holds the connection to the simulator and the clocks."""

    def __init__(self) -> None:
        self.turns, self.answers = real_open(os.dup(0), "rb"), os.dup(1)
        self.seed, self.now, wall = map(int, self.read_turn().split())
        self.started, self.wall_offset = self.now, wall - self.now
        self.unread, self.turns_taken = bytearray(), 0
        stdin, self.feeder = os.pipe()  # Standard input stays a real pipe, so that select and asyncio accept it.
        os.dup2(stdin, 0)
        os.set_blocking(self.feeder, False)

    def read_turn(self) -> bytes:
        return self.turns.readline() or os._exit(0)

    def next_turn(self, wake: int) -> bool:
        """Ends this turn and waits for the next. Returns whether that one has a line."""
        flush_stderr()
        real_set_blocking(self.answers, True)  # The program shares this setting, and fcntl can change it.
        real_write(self.answers, b"\0%d\n" % wake)
        now, wall, line = self.read_turn().split(b" ", 2)
        self.now, self.wall_offset = max(self.now, int(now)), int(wall) - int(now)
        self.turns_taken += 1
        if line != b"\n":
            self.unread += line
        return line != b"\n"

    def feed(self) -> None:
        """Moves as much input into the program's pipe as fits."""
        if self.unread and real_select([], [self.feeder], [], 0)[1]:
            del self.unread[: real_write(self.feeder, self.unread)]


def flush_stderr(stream: Any = sys.stderr) -> None:
    try:
        stream.flush()
    except (OSError, ValueError):  # The program has closed it.
        return


def unsupported(what: str) -> NoReturn:
    flush_stderr()
    real_write(2, f"splitbrain: unsupported: {what}\n".encode())
    os._exit(86)


def refuse(what: str) -> Callable[..., NoReturn]:
    return lambda *_, **__: unsupported(what)


class Task:
    """A thread of the program. It also replaces the thread handle of Python 3.13 and later."""

    def __init__(self, ident: int = 0) -> None:
        self.ident, self.budget, self.daemon, self.done = ident, BUDGET, True, False
        self.ready: Callable[[], object] = lambda: True
        self.deadline: int | None = None
        self.body: Callable[[], object] | None = None
        self.sentinel: Lock | None = None  # Before Python 3.13, join waits for this lock.
        self.baton = real_lock()
        self.baton.acquire()

    def is_done(self) -> bool:
        spend(CALL)
        return self.done

    def _set_done(self) -> None:
        self.done = True

    def join(self, timeout: float | None = None) -> None:
        wait(lambda: self.done, None if timeout is None or timeout < 0 else timeout)

    def resume(self) -> None:
        global current
        current = self
        if self.body:
            real_start(self.run, ())  # An earlier start would allocate memory while another thread runs.
        else:
            self.baton.release()

    def run(self) -> None:
        global events, switching
        body, self.body, switching = self.body, None, False
        try:
            if body:
                body()
        except SystemExit:
            pass
        except BaseException as error:  # noqa: BLE001
            report(error)
        del body
        tasks.remove(self)
        self.done, events, switching = True, events + 1, True
        if self.sentinel:
            self.sentinel.held = False
        choose().resume()


simulator = Simulator()
order, entropy = _random.Random(simulator.seed), _random.Random(simulator.seed + 2**64)
pid = 2**22 + 1 + entropy.getrandbits(22)  # No real process has such a high number.
current = Task(pid)
tasks, last_ident, switching = [current], pid, False
events = 0  # Counts what can end a nap: lines that arrived, and threads that ran.


def choose() -> Task:
    """Picks a thread that can run. Takes turns until there is one."""
    global events
    while True:
        simulator.feed()
        now = simulator.now
        able = [task for task in tasks if (task.deadline is not None and task.deadline <= now) or task.ready()]
        if able:
            return able[int(order.random() * len(able))]
        events += simulator.next_turn(min([task.deadline for task in tasks if task.deadline is not None], default=0))


def suspend(ready: Callable[[], object], seconds: float | None) -> None:
    global switching
    if switching or sys.is_finalizing():  # A destructor has called this at a time when no other thread can run.
        return
    me, switching = current, True
    me.ready, me.deadline = ready, None
    if seconds is not None and seconds < 1e9:  # A wait of more than 30 years needs no timer.
        me.deadline = simulator.now + (max(round(seconds * 1e9), 1) if seconds > 0 else 0)
    chosen = choose()
    if chosen is not me:
        chosen.resume()
        me.baton.acquire()
    switching = False


def wait(ready: Callable[[], object], seconds: float | None = None) -> None:
    """Lets other threads run until the condition holds or the time is over."""
    global events
    started = simulator.turns_taken
    if seconds is not None and seconds <= 0:
        spend(YIELD)
    else:
        events += 1
    suspend(ready, seconds)
    if simulator.turns_taken != started:  # Threads that only wake each other also poll.
        current.budget = BUDGET


def spend(cost: int) -> None:
    current.budget -= cost
    if current.budget < 0:
        # The budget varies, so that a loop does not always sleep at the same place, such as inside a lock.
        current.budget, seen = BUDGET - order.getrandbits(4), events
        suspend(lambda: events != seen, NAP)


def polling(ask: Callable[[Any], bool]) -> Callable[[Any], bool]:
    def wrapper(self: object) -> bool:
        spend(CALL)
        return ask(self)

    return wrapper


def sleep(seconds: float) -> None:
    if seconds < 0:
        raise ValueError("sleep length must be non-negative")
    wait(lambda: False, seconds)


class Lock:
    held, waiting, cost = False, 0, CALL

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        current.budget -= self.cost
        if current.budget < 0:
            spend(0)
        if blocking and (self.held or self.waiting):  # A thread that takes a lock again must not starve the others.
            self.waiting += 1
            wait(lambda: not self.held, None if timeout < 0 else timeout)
            self.waiting -= 1
        if self.held:
            return False
        self.held = True
        return True

    def release(self, *_: object) -> None:
        if not self.held:
            raise RuntimeError("release unlocked lock")
        self.held = False

    def _at_fork_reinit(self) -> None:
        self.held = False

    __enter__, __exit__, locked = acquire, release, polling(lambda self: self.held)


class FreeLock(Lock):
    cost = 0  # For imports and buffers. Their use differs between installations, which must not change a run.


def start_thread(function: Callable[[], object], handle: Task | None = None, daemon: bool = True) -> Task:
    global last_ident
    last_ident += 1
    task = handle or Task()
    task.ident, task.body, task.daemon = last_ident, function, daemon
    tasks.append(task)
    return task


def install_threads() -> None:
    def start_new(function: Callable[..., object], args: tuple[object, ...], kwargs: Any = None) -> int:
        return start_thread(lambda: function(*args, **(kwargs or {}))).ident

    def set_sentinel() -> Lock:
        current.sentinel = Lock()
        return current.sentinel

    for_imports = type(sys)("_thread")
    patch(for_imports, allocate_lock=FreeLock, RLock=_thread.RLock, get_ident=_thread.get_ident)
    patch(sys.modules["_frozen_importlib"], _thread=for_imports)
    patch(_thread, allocate_lock=Lock, allocate=Lock, LockType=Lock, start_new_thread=start_new, start_new=start_new)
    patch(_thread, get_ident=lambda: current.ident, get_native_id=lambda: current.ident)
    if VERSION < (3, 13):
        patch(_thread, _set_sentinel=set_sentinel)
    else:
        patch(_thread, start_joinable_thread=start_thread, _ThreadHandle=Task, _make_thread_handle=Task, lock=Lock)
        patch(_thread, _get_main_thread_ident=lambda: pid)
        patch(_thread, _shutdown=lambda: wait(lambda: all(task.daemon for task in tasks)))
    sys.modules.pop("threading", None)  # A .pth file may have imported it with the real functions.
    threading: Any = __import__("threading")
    patch(threading, _CRLock=None)
    patch(threading.Event, is_set=polling(threading.Event.is_set))
    patch(_thread, RLock=threading._PyRLock)
    patch(sys.modules.get("functools", for_imports), RLock=threading._PyRLock)
    sys.setswitchinterval(1000)  # A thread that ends must free its memory before the next one runs.


def patch_queue(queue: Any) -> None:
    def put(self: Any, item: object, block: bool = True, timeout: float | None = None) -> None:
        self._queue.append(item)

    def get(self: Any, block: bool = True, timeout: float | None = None) -> object:
        if block and not self._queue:
            wait(lambda: self._queue, timeout)
        if self._queue:
            return self._queue.popleft()
        spend(CALL)
        raise queue.Empty

    # Every call of a thread pool passes through a SimpleQueue, so it gets fast methods without locks.
    patch(queue._PySimpleQueue, put=put, get=get, empty=polling(queue._PySimpleQueue.empty))
    patch(queue, SimpleQueue=queue._PySimpleQueue)
    patch(queue.Empty, __init__=lambda *_: patch(current, budget=current.budget - EMPTY_QUEUE))


def monotonic_ns() -> int:
    spend(CALL)
    simulator.now += TICK
    return simulator.now


def time_ns() -> int:
    return monotonic_ns() + simulator.wall_offset


def install_clocks() -> None:
    def elapsed_ns() -> int:
        return monotonic_ns() - simulator.started

    def clock_gettime_ns(clock: int) -> int:
        return time_ns() if clock in (time.CLOCK_REALTIME, getattr(time, "CLOCK_TAI", None)) else monotonic_ns()

    def in_seconds(clock: Callable[..., int]) -> Callable[..., float]:
        return lambda *args: clock(*args) / 1e9

    def default_to_now(convert: Callable[[float], object]) -> Callable[..., object]:
        return lambda seconds=None: convert(time.time() if seconds is None else seconds)

    clocks: dict[str, Callable[..., int]] = {"time": time_ns, "clock_gettime": clock_gettime_ns}
    clocks.update(monotonic=monotonic_ns, perf_counter=monotonic_ns, process_time=elapsed_ns, thread_time=elapsed_ns)
    for name, clock in clocks.items():
        patch(time, **{name: in_seconds(clock), name + "_ns": clock})
    patch(time, sleep=sleep, **{name: default_to_now(getattr(time, name)) for name in ("localtime", "gmtime", "ctime")})
    strftime, asctime = time.strftime, time.asctime
    patch(time, strftime=lambda pattern, at=None: strftime(pattern, at or time.localtime()))
    patch(time, asctime=lambda at=None: asctime(at or time.localtime()))
    patch(os, times=lambda: os.times_result((time.process_time(), 0.0, 0.0, 0.0, time.monotonic())))


def patch_datetime(module: Any) -> None:
    """Changes the built-in classes in place. A subclass would break isinstance, repr and pickle."""
    import gc

    date, datetime = (gc.get_referents(vars(cls))[0] for cls in (module.date, module.datetime))
    date["today"] = classmethod(lambda cls: cls.fromtimestamp(time.time()))
    datetime["now"] = classmethod(lambda cls, tz=None: cls.fromtimestamp(time.time(), tz))
    datetime["utcnow"] = classmethod(lambda cls: cls.fromtimestamp(time.time(), module.UTC).replace(tzinfo=None))
    getattr(sys, "_clear_type_cache" if VERSION < (3, 13) else "_clear_internal_caches")()


def urandom(size: int, flags: int = 0) -> bytes:
    return entropy.getrandbits(8 * size).to_bytes(size, "little")


def patch_random(random: Any) -> None:
    real_seed = random.Random.seed

    def seed(self: object, a: object = None, version: int = 2) -> None:
        real_seed(self, entropy.getrandbits(128) if a is None else a, version)

    patch(random.Random, seed=seed)
    patch(random, _urandom=urandom, seed=random._inst.seed)
    random.seed(simulator.seed + 2**65)  # The result must not depend on when the module is imported.


def poll(check: Callable[[], object], seconds: float | None) -> None:
    """Waits until a check of file descriptors finds something, or the time is over."""
    simulator.feed()
    if check():
        spend(CALL)
    elif seconds is None or seconds > 0:
        wait(check, seconds)
    else:  # An event loop also polls between two callbacks that do useful work.
        asyncio = sys.modules.get("asyncio.events")
        spend(YIELD if asyncio and asyncio._get_running_loop() else EMPTY_POLL)


def virtual_select(readers: Any, writers: Any, errors: Any, timeout: float | None = None) -> object:
    lists = list(readers), list(writers), list(errors)
    poll(lambda: any(real_select(*lists, 0)), timeout)
    return real_select(*lists, 0)


class Poller:
    """Wraps a poll or epoll object."""

    def __init__(self, real: Any) -> None:
        self.real = real

    def poll(self, timeout: float | None = None, maxevents: int = -1) -> object:
        timeout = None if timeout is None or timeout < 0 else timeout
        if hasattr(self.real, "fileno"):  # Asking epoll itself would consume edge-triggered events.
            poll(lambda: readable(self.real), timeout)
            return self.real.poll(0, maxevents)
        poll(lambda: self.real.poll(0), timeout and timeout / 1000)
        return self.real.poll(0)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.real, name)

    def __enter__(self) -> object:
        return self

    def __exit__(self, *_: object) -> None:
        self.real.close()


def readable(fd: int) -> list[int]:
    return real_select([fd], [], [], 0)[0]


def before_read(fd: int) -> None:
    simulator.feed()
    if not readable(fd):
        wait(lambda: readable(fd)) if os.get_blocking(fd) else spend(EMPTY_POLL)


def reading(read: Callable[..., object]) -> Callable[..., Any]:
    """Wraps a function whose first argument is a file or its descriptor, so that it waits in virtual time."""

    def wrapper(file: Any, *args: object) -> object:
        before_read(file if isinstance(file, int) else file.fileno())
        return read(file, *args)

    return wrapper


def exclusive(read: Callable[..., object]) -> Callable[..., Any]:
    def wrapper(reader: Reader, *args: object) -> object:
        with reader.lock:
            return read(reader, *args)

    return wrapper


class File(io.FileIO):
    readinto, readall = reading(io.FileIO.readinto), io.RawIOBase.readall
    read: Any = io.RawIOBase.read  # Unlike the methods of FileIO, these two call readinto.


class Reader(io.BufferedReader):
    """Makes a second thread wait in virtual time. It would otherwise block on the real lock of the buffer."""

    def __init__(self, raw: File) -> None:
        super().__init__(raw)
        self.lock = FreeLock()

    def close(self) -> None:
        if not sys.is_finalizing():  # A daemon thread may still be reading.
            exclusive(io.BufferedReader.close)(self)

    read, read1 = exclusive(io.BufferedReader.read), exclusive(io.BufferedReader.read1)
    readline, readinto = exclusive(io.BufferedReader.readline), exclusive(io.BufferedReader.readinto)


def virtual_open(file: Any, mode: str = "r", buffering: int = -1, *args: Any, **kwargs: Any) -> Any:
    try:
        reads_pipe = mode in ("r", "rt", "rb") and stat.S_ISFIFO(os.stat(file).st_mode)
    except (OSError, TypeError):
        reads_pipe = False
    if not reads_pipe:
        return real_open(file, mode, buffering, *args, **kwargs)
    kwargs.update(zip(("encoding", "errors", "newline", "closefd", "opener"), args))
    raw = File(file, "r", kwargs.pop("closefd", True), kwargs.pop("opener", None))
    if mode == "rb":
        return Reader(raw) if buffering else raw
    text = io.TextIOWrapper(Reader(raw), **kwargs)
    patch(text, mode=mode)
    return text


def set_blocking(fd: int, blocking: bool) -> None:
    """Keeps the output blocking. How much of a non-blocking write succeeds depends on real time."""
    if not (os.path.sameopenfile(fd, simulator.answers) or os.path.sameopenfile(fd, 2)):
        real_set_blocking(fd, blocking)


def install_input() -> None:
    stdin: Any = sys.stdin
    stdin = virtual_open(0, encoding=stdin.encoding, errors=stdin.errors, newline="\n", closefd=False)
    stdin.buffer.raw.name = "<stdin>"
    patch(sys, stdin=stdin, __stdin__=stdin)
    patch(builtins, open=virtual_open)
    patch(io, open=virtual_open, FileIO=File)
    patch(os, read=reading(os.read), readv=reading(os.readv), set_blocking=set_blocking)
    real = dict(vars(select))
    patch(select, select=virtual_select, poll=lambda: Poller(real["poll"]()))
    if "epoll" in real:
        patch(select, epoll=lambda *args, **kwargs: Poller(real["epoll"](*args, **kwargs)))
    for name in ("kqueue", "devpoll"):
        vars(select).pop(name, None)
    sys.modules.pop("selectors", None)


def install_process() -> None:
    refused = {"subprocess.Popen", "os.system", "os.fork", "os.forkpty", "os.exec", "os.posix_spawn"}
    refused |= {"socket.connect", "socket.bind", "socket.sendto", "socket.getaddrinfo", "socket.gethostbyname"}
    sys.addaudithook(lambda event, _: unsupported(event) if event in refused else None)
    signal = __import__("_signal")
    patch(signal, pause=lambda: wait(lambda: False), sigwait=refuse("signal.sigwait"))
    patch(signal, alarm=lambda seconds: seconds and unsupported("signal.alarm"))
    patch(signal, setitimer=lambda _, seconds, interval=0: unsupported("signal.setitimer") if seconds else (0.0, 0.0))
    patch(os, kill=lambda target, number: real_kill(real_pid, number) if target == pid else unsupported("os.kill"))
    patch(os, getpid=lambda: pid, getppid=lambda: 2**22, urandom=urandom, getrandom=urandom)
    patch(os, cpu_count=lambda: 4, process_cpu_count=lambda: 4)  # The sizes of thread pools depend on these.


# These modules are changed when the program imports them, which keeps the start fast.
PATCHES: dict[str, Callable[[Any], object]] = {
    "datetime": patch_datetime,
    "queue": patch_queue,
    "random": patch_random,
    "uuid": lambda uuid: patch(uuid, _generate_time_safe=None, _node=1 << 40 | simulator.seed % 2**40),
    "multiprocessing.process": lambda module: patch(module.BaseProcess, start=refuse("multiprocessing")),
    "multiprocessing.synchronize": lambda module: patch(module.SemLock, __init__=refuse("multiprocessing")),
    **{name: refuse(name) for name in ("uvloop", "gevent", "eventlet")},
}


class Patcher:
    """An import hook that applies PATCHES."""

    def find_spec(self, name: str, path: Any, target: Any = None) -> Any:
        if name not in PATCHES:
            return None
        specs = (finder.find_spec(name, path, target) for finder in sys.meta_path if finder is not self)
        spec: Any = next(filter(None, specs), None)
        # The program may have its own module with the name of a standard one.
        is_standard = name.partition(".")[0] in sys.stdlib_module_names
        if not spec or not spec.origin or (is_standard and not spec.origin.startswith(os.path.dirname(os.__file__))):
            return spec
        execute = spec.loader.exec_module
        patch(spec.loader, exec_module=lambda module: (execute(module), PATCHES[name](module)))
        return spec


def report(error: BaseException) -> None:
    """Prints an uncaught exception without the launcher's frames at the start of its traceback."""
    trace = error.__traceback__
    while trace and trace.tb_frame.f_globals is globals():
        trace = trace.tb_next
    sys.excepthook(type(error), error.with_traceback(trace), trace)


def load(path: str, main: Any) -> Any:
    """Sets up the search path and the main module for a program. Returns its code."""
    import zipimport

    if os.path.isdir(path):
        path = os.path.join(path, "__main__.py")
    try:
        archive = zipimport.zipimporter(path)
        sys.path.insert(0, path)
        main.__file__, main.__loader__ = archive.get_filename("__main__"), archive
        return archive.get_code("__main__")
    except zipimport.ZipImportError:
        main.__file__ = path
    with real_open(path, "rb") as file:
        source = file.read()
    root = folder = os.path.dirname(os.path.realpath(path))
    while root != os.sep and os.path.exists(os.path.join(root, "__init__.py")):
        root = os.path.dirname(root)
    if any(line.lstrip().startswith(b"from .") for line in source.splitlines()):  # Run it like python -m does.
        root = os.path.dirname(folder) if root == folder else root
        main.__package__ = os.path.relpath(folder, root).replace(os.sep, ".")
        sys.path.insert(0, root)
    else:
        sys.path.insert(0, folder)
    sys.path.extend(entry for entry in (root,) if entry not in sys.path)
    return compile(source, path, "exec", dont_inherit=True)


def run() -> None:
    if not sys.flags.safe_path:
        del sys.path[0]
    for install in (install_clocks, install_threads, install_input, install_process):
        install()
    for name in PATCHES.keys() & sys.modules.keys():
        PATCHES[name](sys.modules[name])
    sys.meta_path.insert(0, Patcher())
    del sys.argv[0]
    main = sys.modules["__main__"] = type(sys)("__main__")
    patch(main, __builtins__=builtins)
    try:
        exec(load(sys.argv[0], main), vars(main))  # noqa: S102
    except Exception as error:  # noqa: BLE001
        report(error)
        sys.exit(1)


run()
