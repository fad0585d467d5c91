#!/usr/bin/env python3
"""Measures what each feature costs, as a ratio to the plain runs of the same job.

Each feature gets a small input, and one that is ten times as large. Each figure is the least CPU time of some rounds,
on one core. The part `pages` needs Chromium and `npm ci` in reports/web, and measures the time that a user waits.
The part `rust` builds a crate, which takes some minutes.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
SCALES = (1, 10)
# Each protocol has its number of nodes, and a planted bug that the cut of `scenario` shows.
PROTOCOLS = {
    "raft": (3, "ack-client-before-commit"),
    "paxos": (3, None),
    "pbft": (4, None),
    "two-phase-commit": (3, None),
}
FEATURES = {
    "run": "run s.toml",
    "run --report": "run s.toml -q --report r.html",
    "run --trace": "run s.toml -q --trace t.jsonl",
    "run --export perfetto": "run s.toml -q --export perfetto=p.json",
    "replay": "replay s.toml --seed 0",
    "replay --format json": "replay s.toml --seed 0 --format json",
    "replay --step": "replay s.toml --seed 0 --step 5000",
    "replay --show": "replay s.toml --seed 0 --show 15s..15.1s",
    "fuzz": "fuzz s.toml --seeds 1 -q",
}


@dataclass(frozen=True)
class Cost:
    seconds: float
    megabytes: float
    has_failed: bool = False


@dataclass(frozen=True)
class Bench:
    program: str
    folder: Path
    rounds: int

    def measure(self, arguments: str, program: str | None = None, **variables: str) -> Cost:
        """The least cost of a command. It must end with a verdict."""
        costs = []
        for _ in range(self.rounds):
            with tempfile.TemporaryFile() as errors:
                child = subprocess.Popen(
                    [program or self.program, *arguments.split()],
                    cwd=self.folder,
                    env={**os.environ, "SPLITBRAIN_JOBS": "1", **variables},
                    stdout=subprocess.DEVNULL,
                    stderr=errors,
                )
                _, status, usage = os.wait4(child.pid, 0)
                if os.waitstatus_to_exitcode(status) not in (0, 1):
                    errors.seek(0)
                    sys.exit(f"`{arguments}` gave no verdict:\n{errors.read().decode()}")
            seconds = usage.ru_utime + usage.ru_stime
            costs.append(Cost(seconds, usage.ru_maxrss / 1024, has_failed=status != 0))

            # A saved failure would run again before the next command.
            for saved in ("failures", "regressions"):
                shutil.rmtree(self.folder / saved, ignore_errors=True)
        return min(costs, key=lambda cost: cost.seconds)

    def write(self, text: str, name: str = "s.toml") -> None:
        (self.folder / name).write_text(text)


class Table:
    """For each feature, its cost and that of its plain runs at each scale."""

    def __init__(self) -> None:
        self.rows: dict[str, list[tuple[Cost, Cost]]] = {}

    def add(self, name: str, cost: Cost, plain: Cost) -> None:
        self.rows.setdefault(name, []).append((cost, plain))

    def print(self) -> None:
        for name, pairs in self.rows.items():
            cells = [
                f"{cost.seconds / plain.seconds:6.1f}x {cost.seconds:7.3f} s {cost.megabytes:5.0f} MB"
                for cost, plain in pairs
            ]
            print(f"{name:<44}" + "   ".join(cells), flush=True)


def scenario(protocol: str, nodes: int, seconds: int) -> str:
    """A partition in the middle of the run."""
    return (
        f'title = "Overhead"\nprotocol = "{protocol}"\nnodes = {nodes}\nduration = "{seconds}s"\n'
        f'seeds = 1\nfaults = [{{ at = "{seconds // 2}s", cut = "{"leader" if protocol == "raft" else "n1"} | rest", for = "2s" }}]\n'
    )


def scripted(requests: int, faults: int) -> str:
    """Requests and short pauses, spread evenly over 19 s."""
    text = 'title = "Overhead"\nprotocol = "raft"\nnodes = 3\nduration = "20s"\n'
    text += 'clients = { count = 4, load = "register" }\noperations = [\n'
    for index in range(requests):
        at = 500_000 + index * 19_000_000 // requests
        request = f"put x {index}" if index % 2 else "get x"
        text += f'{{ at = "{at}us", client = "c{index % 4 + 1}", do = "{request}" }},\n'
    text += "]\nfaults = [\n"
    for index in range(faults):
        at = 500_000 + index * 19_000_000 // faults
        text += f'{{ at = "{at}us", pause = "n{index % 3 + 1}", for = "1ms" }},\n'
    return text + "]\n"


def commands(bench: Bench, table: Table) -> None:
    for protocol, (nodes, bug) in PROTOCOLS.items():
        for scale in SCALES:
            bench.write(scenario(protocol, nodes, 20 * scale))
            plain = bench.measure("run s.toml -q")
            for name, arguments in FEATURES.items():
                table.add(f"{protocol}: {name}", bench.measure(arguments), plain)

            if bug is not None:
                plain = bench.measure(f"run s.toml -q --bug {bug}")
                if not plain.has_failed:
                    sys.exit(f"the scenario no longer shows {bug}")
                cost = bench.measure(f"replay s.toml --seed 0 --bug {bug}")
                table.add(f"{protocol}: replay of a failure", cost, plain)


def searches(bench: Bench, table: Table) -> None:
    for scale in SCALES:
        # With up to 50 requests, a report has the costs of each.
        bench.write(scripted(50, 0), "small.toml")
        bench.write(scripted(51, 0))
        for command in ("run", "run -q", "fuzz"):
            seeds = f"--seeds {20 * scale}"
            cost = bench.measure(f"{command} small.toml {seeds}")
            plain = bench.measure(f"{command} s.toml {seeds}")
            table.add(f"{command}: 50 requests to 51", cost, plain)

        bench.write(f'seed = 1\n{scripted(300, 150)}[regression]\nproperty = "linearizable"\n')
        cost = bench.measure(f"run s.toml -q --nearby {20 * scale}")
        table.add(
            "reruns of a regression", cost, bench.measure(f"run s.toml -q --seeds {20 * scale}")
        )

        bench.write(
            scenario("raft", 3, 5).replace('protocol = "raft"', 'protocols = ["raft", "zab"]')
        )
        cost = bench.measure(f"compare s.toml --seeds {10 * scale}")
        table.add("compare", cost, bench.measure(f"run s.toml -q --seeds {10 * scale}"))

    table.add(
        "list scenarios to list bugs", bench.measure("list scenarios"), bench.measure("list bugs")
    )


def programs(bench: Bench, table: Table) -> None:
    shutil.copytree(ROOT / "examples/programs/broadcast", bench.folder, dirs_exist_ok=True)
    for scale in SCALES:
        test = f"test -w broadcast --bin fixed.py --node-count 3 --rate 10 --seeds 1 --time-limit {3 * scale}"
        plain = bench.measure(f"{test} -q")
        table.add("a Python program: test", bench.measure(test), plain)
        table.add("a Python program: --report", bench.measure(f"{test} -q --report r.html"), plain)


def rust(bench: Bench, table: Table) -> None:
    """The test of the tutorial in the profile that the manual recommends, against the command of the same build."""
    manifest = (ROOT / "examples/starts/manifest.toml").read_text()
    bench.write(manifest.replace("CHECKOUT", str(ROOT)).replace('"FAMILY"', ""), "Cargo.toml")
    shutil.copy(ROOT / "Cargo.lock", bench.folder)
    (bench.folder / "src").mkdir()
    shutil.copy(ROOT / "examples/abd.rs", bench.folder / "src/main.rs")

    def build(command: str) -> str:
        arguments = ["cargo", *command.split(), "--quiet", "--message-format", "json"]
        arguments += ["--target-dir", str(ROOT / "target/overhead")]
        lines = subprocess.check_output(arguments, cwd=bench.folder, text=True).splitlines()
        return str(
            next(filter(None, (json.loads(line).get("executable") for line in reversed(lines))))
        )

    test, command = build("test --no-run"), build("build")
    bench.write(
        'title = "Overhead"\nprotocol = "abd"\nnodes = { any = [3, 4, 5] }\nduration = "12s"\nclients.count = 3\nnemesis.swarm = true\n'
    )
    for scale in SCALES:
        seeds = str(100 * scale)
        plain = bench.measure(f"run s.toml -q --seeds {seeds}", command)
        table.add("fuzz() in a user's test", bench.measure("", test, SPLITBRAIN_SEEDS=seeds), plain)


def pages(bench: Bench, table: Table) -> None:
    """A click three seconds before the end of a run of `play`, until the page shows its effect."""
    for protocol in ("raft", "paxos"):
        for scale in SCALES:
            seconds = 60 * scale
            clients = (
                '[network]\ndelay = "8ms..18ms"\n[clients]\ncount = 3\nthink = "50ms..150ms"\n'
            )
            bench.write(scenario(protocol, 5, seconds) + clients)
            script = [
                "node",
                str(ROOT / "reports/web/test/play-speed.mjs"),
                bench.program,
                "s.toml",
                str(seconds - 3),
            ]
            waited = json.loads(subprocess.check_output(script, cwd=bench.folder))
            cost = Cost(waited["seconds"], waited["megabytes"])
            table.add(f"{protocol}: a click in play", cost, bench.measure("run s.toml -q"))


PARTS: dict[str, Callable[[Bench, Table], None]] = {
    part.__name__: part for part in (commands, searches, programs, rust, pages)
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", help=f"any of {', '.join(PARTS)}; default: all")
    parser.add_argument("--program", type=Path, default=ROOT / "target/release/splitbrain")
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    if unknown := set(args.parts) - set(PARTS):
        parser.error(f"there is no part {', '.join(unknown)}")

    print(f"{'':<44}{'small input':>26}   {'ten times as large':>26}")
    for name in args.parts or PARTS:
        table = Table()
        with tempfile.TemporaryDirectory() as folder:
            PARTS[name](Bench(str(args.program.resolve()), Path(folder), args.rounds), table)
        table.print()


if __name__ == "__main__":
    main()
