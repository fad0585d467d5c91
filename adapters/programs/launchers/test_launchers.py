"""Tests the launchers through their wire protocol: python3 -m unittest test_launchers.

SPLITBRAIN_PYTHON and SPLITBRAIN_NODE name the interpreters under test. The defaults are python3 and node.
"""

from __future__ import annotations

import functools
import io
import os
import subprocess
import tempfile
import textwrap
import threading
import unittest
import zipfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

HERE = Path(__file__).resolve().parent
MILLISECOND = 10**6
WALL = 1_700_000_000 * 10**9  # 2023-11-14 22:13:20 UTC
LINES = ((10, "one"), (20, "twö"))


@dataclass
class Run:
    lines: list[tuple[int, str]] = field(default_factory=list)  # The output, with its time in milliseconds.
    wakes: list[int] = field(default_factory=list)
    stderr: str = ""
    stderr_when_idle: str = ""
    code: int | None = None  # None if the program still runs at the end.

    @property
    def texts(self) -> list[str]:
        return [text for _, text in self.lines]


@functools.lru_cache
def check(interpreter: str, launcher: str) -> list[str]:
    return subprocess.check_output([interpreter, HERE / launcher, "--check"], text=True).splitlines()


def drive(command: Sequence[str], lines: Sequence[tuple[int, str]], seed: int, limit: int, jump: int) -> Run:
    """Takes turns until the program exits or has nothing to do before the limit. Times are in milliseconds."""
    run, pending, now = Run(), list(lines), 0
    environment = {"PYTHONHASHSEED": "1", "TZ": "UTC", "LC_ALL": "C.UTF-8"}
    pipe = subprocess.PIPE
    with tempfile.NamedTemporaryFile() as log, tempfile.TemporaryDirectory() as folder:
        with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=log, env=environment, cwd=folder) as child:
            assert child.stdin and child.stdout
            watchdog = threading.Timer(20, child.kill)
            watchdog.start()
            turn = f"{seed} 0 {WALL}\n"
            while True:
                child.stdin.write(turn.encode())
                child.stdin.flush()
                while (line := child.stdout.readline()) and not line.startswith(b"\0"):
                    run.lines.append((now // MILLISECOND, line.decode().rstrip("\n")))
                if not line:
                    run.code = child.wait()
                    break
                run.wakes.append(int(line[1:]))
                run.stderr_when_idle = Path(log.name).read_text()
                now, text = run.wakes[-1] or 2**63, ""
                if pending and pending[0][0] * MILLISECOND <= now:
                    now, text = pending[0][0] * MILLISECOND, pending.pop(0)[1]
                if now > limit * MILLISECOND:
                    child.stdin.close()
                    assert child.wait() == 0, "the launcher must exit at the end of its input"
                    break
                turn = f"{now} {WALL + now + jump * MILLISECOND} {text}\n"
            watchdog.cancel()
        run.stderr = Path(log.name).read_text()
    return run


class Launcher(unittest.TestCase):
    interpreter: str
    launcher: str
    flag: str
    main: str

    def once(
        self,
        files: str | Mapping[str, str | bytes],
        lines: Sequence[tuple[int, str]] = (),
        *,
        start: str | None = None,
        seeds: Sequence[int] = (1,),
        limit: int = 10**7,
        jump: int = 0,
    ) -> list[Run]:
        """Writes the files of a program, and runs it once with each seed."""
        with tempfile.TemporaryDirectory() as folder:
            sources = {self.main: files} if isinstance(files, str) else files
            for name, source in sources.items():
                path = Path(folder, name)
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(textwrap.dedent(source).encode() if isinstance(source, str) else source)
            program = str(Path(folder, start or next(iter(sources))))
            command = [check(self.interpreter, self.launcher)[1], self.flag, str(HERE / self.launcher), program, "arg"]
            return [drive(command, lines, seed, limit, jump) for seed in seeds]

    def twice(
        self,
        files: str | Mapping[str, str | bytes],
        lines: Sequence[tuple[int, str]] = (),
        *,
        start: str | None = None,
        limit: int = 10**7,
        jump: int = 0,
        code: int | None = 0,
    ) -> Run:
        first, second = self.once(files, lines, start=start, seeds=(1, 1), limit=limit, jump=jump)
        self.assertEqual(first.code, code, first.stderr)
        self.assertEqual(first, second)
        return first

    def assert_seeded(self, source: str) -> None:
        """Checks that each line of the output depends on the seed and on nothing else."""
        first, second, other = self.once(source, seeds=(1, 1, 2**64 - 1))
        self.assertEqual((first.code, other.code), (0, 0), first.stderr)
        self.assertEqual(first, second)
        for one, another in zip(first.texts, other.texts):
            self.assertNotEqual(one, another)

    def assert_echoes(self, sources: Sequence[str], prelude: str, name: str = "") -> None:
        for source in sources:
            with self.subTest(source):
                run = self.twice({name or self.main: f"{prelude}\n{textwrap.dedent(source)}"}, LINES, code=None)
                self.assertEqual(run.lines, list(LINES))

    def assert_refused(self, sources: Mapping[str, str]) -> None:
        for what, source in sources.items():
            with self.subTest(what):
                (run,) = self.once(source)
                self.assertEqual((run.code, run.stderr), (86, f"splitbrain: unsupported: {what}\n"))

    def assert_check(self) -> None:
        version, path = check(self.interpreter, self.launcher)
        self.assertRegex(version, r"^\d+\.\d+\.\d+$")
        self.assertTrue(os.path.isabs(path))


class Python(Launcher):
    interpreter, launcher, flag, main = os.environ.get("SPLITBRAIN_PYTHON", "python3"), "lockstep.py", "-B", "main.py"

    def test_check(self) -> None:
        self.assert_check()

    def test_ways_to_read(self) -> None:
        sources = [
            "for line in sys.stdin: echo(line)",
            "while True: echo(input())",
            "for line in sys.stdin.buffer: echo(line.decode())",
            "while True: echo(os.read(0, 99).decode())",
            "import fileinput\nfor line in fileinput.input('-'): echo(line)",
            "for line in open(0): echo(line)",
            "for line in open('/dev/stdin', encoding='utf-8'): echo(line)",
            "for line in os.fdopen(os.dup(0), 'rb', 0): echo(line.decode())",
            "for line in io.TextIOWrapper(io.BufferedReader(io.FileIO(0))): echo(line)",
            "p = select.poll(); p.register(0, select.POLLIN)\nwhile p.poll(): echo(input())",
            "import selectors; s = selectors.DefaultSelector(); s.register(0, 1)\nwhile s.select(): echo(input())",
            "def read():\n for line in sys.stdin: echo(line)\nfor _ in 'ab': threading.Thread(target=read).start()",
        ]
        self.assert_echoes(sources, "import io, os, select, sys, threading\necho = lambda s: print(s.strip(), flush=1)")

    def test_asyncio(self) -> None:
        source = """
            import asyncio, os, sys
            async def main():
                loop = asyncio.get_running_loop()
                print((await asyncio.to_thread(sys.stdin.readline)).strip(), flush=True)
                arrived = asyncio.Event()
                loop.add_reader(0, arrived.set)
                await arrived.wait()
                loop.remove_reader(0)
                print(input(), flush=True)
                reader = asyncio.StreamReader()
                await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
                writer, _ = await loop.connect_write_pipe(asyncio.Protocol, sys.stdout)
                writer.write(await reader.readline() + b"x" * 200000 + b"\\n")
                try:
                    await asyncio.wait_for(reader.readline(), 60)
                except TimeoutError:
                    writer.write(b"timeout\\n")
            asyncio.run(main())
        """
        run = self.twice(source, [*LINES, (30, "three")])
        self.assertEqual(run.lines, [*LINES, (30, "three"), (30, "x" * 200000), (60030, "timeout")])

    def test_polling(self) -> None:
        reader = "threading.Thread(target=lambda: [q.put(line) for line in sys.stdin]).start()\n"
        sources = [
            "while True:\n if select.select([0], [], [], 0)[0]: echo(input())",
            "os.set_blocking(0, False)\nwhile True:\n try: echo(os.read(0, 9).decode())\n except OSError: pass",
            reader + "while True:\n try: echo(q.get_nowait())\n except queue.Empty: pass",
            "q = queue.SimpleQueue()\n" + reader + "while True:\n if not q.empty(): echo(q.get())",
            reader + "while True:\n if not q.empty(): echo(q.get())",
            reader + "while True: echo(q.get()) if q.queue else time.sleep(0)",
            reader + "while True: echo(q.get()) if q.queue else time.time()",
        ]
        prelude = "import os, queue, select, sys, threading, time; q = queue.Queue()\n"
        prelude += "echo = lambda line: print(line.strip(), flush=True)\n"
        for source in sources:
            with self.subTest(source):
                self.assertEqual(self.twice(prelude + source, LINES, limit=50, code=None).lines, list(LINES))

    def test_threads(self) -> None:
        source = """
            import _thread, concurrent.futures, queue, threading, time
            say = lambda *words: print(*words, flush=True)
            local, event, lock = threading.local(), threading.Event(), threading.RLock()
            local.value = 1
            threading.Timer(1, lambda: (say(hasattr(local, "value")), event.set())).start()
            say(event.wait(0.5))
            say(event.wait())
            with threading.Condition(lock) as _, lock:
                say(threading.Semaphore(0).acquire(timeout=1))
            simple = queue.SimpleQueue()
            _thread.start_new_thread(lambda: (time.sleep(1), simple.put("simple")), ())
            say(simple.get(timeout=5))
            with concurrent.futures.ThreadPoolExecutor(2) as pool:
                list(pool.map(time.sleep, [1] * 4))
            daemon = threading.Thread(target=input, daemon=True)
            daemon.start()
            daemon.join(1)
            say(daemon.is_alive())
            threading.Thread(target=lambda: (threading.main_thread().join(), time.sleep(1), say("last"))).start()
        """
        expected = [(500, "False"), (1000, "False"), (1000, "True"), (2000, "False"), (3000, "simple")]
        run = self.twice(source)
        self.assertEqual((run.lines, run.stderr), ([*expected, (6000, "True"), (7000, "last")], ""))

    def test_lock_is_fair(self) -> None:
        source = """
            import threading, time
            lock = threading.Lock()
            def hold():
                while True:
                    with lock: time.sleep(1)
            threading.Thread(target=hold, daemon=True).start()
            with lock: pass
        """
        self.twice(source, limit=60000)

    def test_destructors_use_locks(self) -> None:
        source = """
            import threading, time
            local = threading.local()
            class Busy:
                def __del__(self):
                    for _ in range(1500):
                        with threading.Lock(): pass
            def work():
                local.busy, cycle = Busy(), Busy()
                cycle.cycle = cycle
                time.sleep(1)
            for _ in range(40): threading.Thread(target=work).start()
            time.sleep(5)
            print(int(time.monotonic()))
        """
        self.assertEqual(self.twice(source).texts, ["5"])

    def test_import_that_waits(self) -> None:
        main = "import threading as t\nt.Thread(target=__import__, args=['slow']).start()\nimport slow; print(slow.x)"
        run = self.twice({"main.py": main, "slow.py": "import time; time.sleep(1); x = 7"})
        self.assertEqual(run.lines, [(1000, "7")])

    def test_seed_decides(self) -> None:
        self.assert_seeded("""
            import os, random, secrets, threading, time, uuid
            order = []
            threads = [threading.Thread(target=lambda n=n: (time.sleep(1), order.append(n))) for n in range(12)]
            for thread in threads: thread.start()
            for thread in threads: thread.join()
            print(order, random.random(), random.Random().random(), random.SystemRandom().random(), sep="\\n")
            print(secrets.token_hex(), os.urandom(8), os.getpid(), threads[0].ident, threads[0].native_id, sep="\\n")
            print(uuid.uuid1(), uuid.uuid4(), getattr(uuid, "uuid7", uuid.uuid4)(), sep="\\n")
        """)

    def test_clocks(self) -> None:
        source = """
            import datetime as d, logging, pickle, time
            logging.basicConfig(format="%(asctime)s %(process)d %(thread)d %(relativeCreated)f")
            time.sleep(3600)
            logging.error("")
            print(int(time.time()), int(time.clock_gettime(time.CLOCK_REALTIME)), int(time.monotonic()))
            print(time.strftime("%H:%M"), time.gmtime().tm_hour, time.ctime(), int(time.process_time()))
            print(repr(d.date.today()), d.datetime.today().hour, pickle.loads(pickle.dumps(d.datetime.now())).hour)
            print(d.datetime.now(d.UTC).hour, d.datetime.utcnow().hour, time.monotonic_ns() < time.monotonic_ns())
        """
        run = self.twice(source, jump=-7200_000)
        expected = ["1699996400 1699996400 3600", "21:13 21 Tue Nov 14 21:13:20 2023 3600"]
        self.assertEqual(run.texts, [*expected, "datetime.date(2023, 11, 14) 21 21", "21 21 True"])
        self.assertIn("2023-11-14 21:13:20,000", run.stderr)

    def test_long_line(self) -> None:
        self.assertEqual(self.twice("print(len(input()))", [(1, "x" * 2**24)]).lines, [(1, str(2**24))])

    def test_only_stderr_is_flushed(self) -> None:
        run = self.twice("import sys; print('kept'); sys.stderr.write('part'); sys.stdin.read()", code=None)
        self.assertEqual((run.lines, run.stderr_when_idle, run.wakes), ([], "part", [0]))

    def test_exits(self) -> None:
        run = self.twice("print('before'); raise ValueError('bad')", code=1)
        self.assertEqual(run.texts, ["before"])
        self.assertRegex(run.stderr, r"(?s)^Traceback.*main.py.*ValueError: bad\n$")
        self.assertNotIn("lockstep", run.stderr)
        self.assertIn("SyntaxError", self.twice("def", code=1).stderr)
        source = (
            "import sys, threading as t; t.Thread(target=sys.stdin.buffer.readline, daemon=True).start(); sys.exit(3)"
        )
        self.twice(source, code=3)
        self.twice("import os, time; os.kill(os.getpid(), 15); time.sleep(1)", code=-15)

    def test_kinds_of_program(self) -> None:
        show = "; import sys; print(x, __name__, sys.argv[1:])"
        archive = io.BytesIO()
        with zipfile.ZipFile(archive, "w") as packed:
            packed.writestr("__main__.py", "from lib import x" + show)
            packed.writestr("lib.py", "x = 7")
        programs: list[tuple[str | None, Mapping[str, str | bytes]]] = [
            (None, {"node": "from queue import x" + show, "queue.py": "x = 7"}),
            (
                None,
                {"a/b/m.py": "from ..c import x" + show, "a/c.py": "x=7", "a/__init__.py": "", "a/b/__init__.py": ""},
            ),
            (None, {"a/main.py": "from a.lib import x" + show, "a/lib.py": "x = 7", "a/__init__.py": ""}),
            ("a", {"a/__main__.py": "from lib import x" + show, "a/lib.py": "x = 7"}),
            ("a", {"a/__main__.py": "from .lib import x" + show, "a/lib.py": "x = 7"}),
            (None, {"app.pyz": b"#!/usr/bin/env python3\n" + archive.getvalue()}),
        ]
        for start, files in programs:
            with self.subTest(list(files)):
                self.assertEqual(self.twice(files, start=start).texts, ["7 __main__ ['arg']"])

    def test_unsupported(self) -> None:
        sources = {
            "subprocess.Popen": "import subprocess; subprocess.run(['true'])",
            "os.fork": "import os; os.fork()",
            "multiprocessing": "import multiprocessing; multiprocessing.Process().start()",
            "socket.connect": "import socket; socket.socket(socket.AF_UNIX).connect('missing')",
            "signal.alarm": "import signal; signal.alarm(1)",
        }
        self.assert_refused(sources)
        self.twice({"main.py": "import uvloop", "uvloop.py": ""}, code=86)


class Node(Launcher):
    interpreter, launcher, flag, main = (
        os.environ.get("SPLITBRAIN_NODE", "node"),
        "lockstep.cjs",
        "--require",
        "main.js",
    )

    def test_check(self) -> None:
        self.assert_check()

    def test_ways_to_read(self) -> None:
        sources = [
            "createInterface({ input }).on('line', echo)",
            "for await (const line of createInterface({ input })) echo(line)",
            "for (const r = promises.createInterface({ input }); ; ) echo(await r.question(''))",
            "input.on('data', echo)",
            "input.on('readable', () => { for (let data; (data = input.read()); ) echo(data) })",
            "for await (const data of input) echo(data)",
            "for (const b = Buffer.alloc(99); ; ) fs.writeSync(1, b.subarray(0, readSync(0, b)))",
            "fs.createReadStream('/dev/stdin').pipe(process.stdout)",
        ]
        prelude = "import fs, { readSync } from 'fs'; import { createInterface, promises } from 'readline';"
        prelude += "const input = process.stdin, echo = (data) => console.log(String(data).trim());"
        self.assert_echoes(sources, prelude, "main.mjs")

    def test_timers(self) -> None:
        source = """
            import { setTimeout as sleep, setInterval as every, scheduler } from 'timers/promises';
            import { promisify } from 'util';
            import { AsyncLocalStorage } from 'async_hooks';
            const say = console.log, storage = new AsyncLocalStorage();
            clearTimeout(+setTimeout(say, 1, 'cleared'));
            clearImmediate(setImmediate(say, 'cleared'));
            setInterval(() => {}, 1000).unref();
            setTimeout(say, 0, 'timeout');
            setImmediate(say, 'immediate');
            storage.run('context', () => setTimeout(() => say(storage.getStore()), 5));
            const refreshed = setTimeout(say, 20, 'refreshed');
            await sleep(10);
            refreshed.refresh();
            await sleep(1000, 0, { signal: AbortSignal.timeout(90) }).catch((error) => say(error.cause.name));
            let count = 0;
            for await (const value of every(100, 'tick')) if (say(value), ++count === 2) break;
            await scheduler.wait(100);
            say(await promisify(setTimeout)(100, 'promisified'));
            say(Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500));
            process.on('beforeExit', () => say('end'));
        """
        expected = [(0, "immediate"), (1, "timeout"), (5, "context"), (30, "refreshed"), (100, "TimeoutError")]
        expected += [(200, "tick"), (300, "tick"), (500, "promisified"), (1000, "timed-out"), (1000, "end")]
        self.assertEqual(self.twice({"main.mjs": source}).lines, expected)

    def test_polling(self) -> None:
        source = (
            "(function poll() { const d = process.stdin.read(); d && process.stdout.write(d); setImmediate(poll) })()"
        )
        self.assertEqual(self.twice(source, LINES, limit=50, code=None).lines, list(LINES))
        run = self.twice("for (const end = Date.now() + 100; Date.now() < end; ); console.log('done')")
        self.assertAlmostEqual(run.lines[0][0], 100, delta=5)

    def test_background_work_takes_no_time(self) -> None:
        source = """
            const fs = require('fs/promises'), { promisify } = require('util');
            setTimeout(console.log, 1, 'timeout');
            for (let n = 0; n < 8; n++) {
              fs.writeFile(`f${n}`, 'x'.repeat(9999 * (8 - n))).then(() => fs.readFile(`f${n}`))
                .then(promisify(require('zlib').gzip)).then(() => console.log(n));
            }
        """
        self.assertEqual([time for time, _ in self.twice(source).lines], [0] * 8 + [1])

    def test_seed_decides(self) -> None:
        self.assert_seeded("""
            const c = require('crypto'), say = (value) => console.log(String(value));
            [Math.random(), c.randomUUID(), c.randomInt(1e9), c.randomBytes(8).toString('hex'), process.pid].map(say);
            [c.getRandomValues(new Uint32Array(2)), c.webcrypto.randomUUID()].map(say);
            c.randomFill(new Uint32Array(2), (_, filled) => say(filled));
            c.randomInt(5, 1e9, (_, number) => say(number));
        """)

    def test_clocks(self) -> None:
        source = """
            setTimeout(() => {
              console.log(new Date().toISOString(), Date.now(), new Date(0) instanceof Date, Date().slice(16, 21));
              console.log(performance.now() | 0, process.hrtime()[0], process.uptime() | 0);
              const { bigint } = process.hrtime;
              console.log(bigint() < bigint(), require('perf_hooks').performance.now() | 0);
              console.log(new Intl.DateTimeFormat('en-US').format());
              console.log(globalThis.Temporal?.Now.plainDateISO().year ?? 2023);
            }, 3600e3);
        """
        expected = ["2023-11-14T21:13:20.000Z 1699996400000 true 21:13", "3600000 3600 3600", "true 3600000"]
        self.assertEqual(self.twice(source, jump=-7200_000).texts, [*expected, "11/14/2023", "2023"])

    def test_long_line(self) -> None:
        source = (
            "require('readline').createInterface(process.stdin).on('line', (l) => { console.log(l); process.exit() })"
        )
        self.assertTrue(self.twice(source, [(1, "x" * 2**24)]).lines == [(1, "x" * 2**24)])

    def test_exits(self) -> None:
        run = self.twice("console.log('before'); setTimeout(() => { throw new Error('bad') }, 5)", code=1)
        self.assertEqual(run.texts, ["before"])
        self.assertIn("Error: bad", run.stderr)
        source = "process.on('uncaughtException', () => {}); setTimeout(() => x, 1); setTimeout(process.exit, 2, 3)"
        self.twice(source, code=3)
        self.twice("const r = require('readline').createInterface(process.stdin).on('line', () => r.close())", LINES)
        self.twice({"main.mjs": "await new Promise(() => {})"}, code=13)
        self.twice("process.kill(process.pid); setTimeout(() => {}, 1)", code=-15)

    def test_package(self) -> None:
        files = {
            "a/package.json": '{"type": "module", "main": "start.js"}',
            "a/start.js": "setTimeout(async () => console.log((await import('./lib.cjs')).x, process.argv[2]), 5)",
            "a/lib.cjs": "exports.x = 7",
        }
        self.assertEqual(self.twice(files, start="a").lines, [(5, "7 arg")])

    def test_unsupported(self) -> None:
        sources = {
            "child_process.spawn": "import('child_process').then(({ spawn }) => spawn('true'))",
            "worker_threads.Worker": "new (require('worker_threads').Worker)('', { eval: true })",
            "net.connect": "require('net').connect('missing')",
            "net.listen": "require('http').createServer().listen('socket')",
        }
        self.assert_refused(sources)


if __name__ == "__main__":
    unittest.main()
