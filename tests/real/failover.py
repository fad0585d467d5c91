"""Measures failover and takeover on real clusters, and prints them beside splitbrain's prediction.

Exits with 1 if a median differs by more than 25 %, or if only one of the two has two holders.
"""

import argparse
import json
import math
import signal
import statistics
import subprocess
import sys
import tempfile
import tomllib
from collections.abc import Callable
from dataclasses import astuple, dataclass, fields
from pathlib import Path
from typing import Any

import holders
import trials
from trials import Settings, millis

HERE = Path(__file__).resolve().parent
TOLERANCE = 0.25
# What the scenarios in virtual/ start.
PROGRAMS = ("etcd", "java", "consul", "redis-server", "writer.py")


@dataclass(frozen=True)
class Question:
    """Its scenario is predictions/NAME.toml, where `measure` answers it."""

    trial: Callable[[Settings], tuple[str, float]]
    measure: str
    settings: tuple[str, ...]
    # More for results that scatter, so that chance seldom moves a median beyond the tolerance.
    trials: int


ETCD = ("election-timeout", "heartbeat", "pre-vote")
ZOOKEEPER = ("tick", "sync-limit")
TWO_HOLDERS = "double-holders"
QUESTIONS = {
    "etcd-leader": Question(trials.etcd_leader, "unavailable", ETCD, 40),
    "etcd-lease": Question(trials.etcd_lease, "takeover-time", (*ETCD, "lease"), 5),
    "zookeeper-leader": Question(trials.zookeeper_leader, "unavailable", ZOOKEEPER, 15),
    "zookeeper-java-client": Question(trials.zookeeper_java_client, "unavailable", ZOOKEEPER, 40),
    "zookeeper-stopped": Question(trials.zookeeper_stopped, "unavailable", ZOOKEEPER, 3),
    "consul-leader": Question(trials.consul_leader, "unavailable", ("raft-multiplier",), 10),
    "consul-lock-delay": Question(
        trials.consul_lock_delay, "lock-delay-wait", ("raft-multiplier", "lock-delay"), 7
    ),
    "redis-primary": Question(trials.redis_primary, "unavailable", ("down-after",), 3),
    "etcd-partition": Question(holders.etcd_partition, TWO_HOLDERS, (*ETCD, "lease"), 5),
    "zookeeper-partition": Question(
        holders.zookeeper_partition, TWO_HOLDERS, (*ZOOKEEPER, "lease"), 2
    ),
    "redlock-restart": Question(holders.redlock_restart, TWO_HOLDERS, ("lease",), 1),
}

# Without `zookeeper-leader`, which mostly measures the speed of the machine. See the documentation.
TABLE = [
    "etcd-leader",
    "etcd-leader:pre-vote=1",
    "etcd-leader:election-timeout=2,heartbeat=0.2",
    "etcd-lease",
    "etcd-lease:lease=8,election-timeout=2,heartbeat=0.2",
    "zookeeper-java-client",
    "zookeeper-java-client:tick=1",
    "zookeeper-stopped",
    "zookeeper-stopped:tick=1",
    "consul-leader",
    "consul-leader:raft-multiplier=1",
    "consul-lock-delay",
    "consul-lock-delay:lock-delay=10,raft-multiplier=1",
    "redis-primary",
    "redis-primary:down-after=1",
    "redis-primary:down-after=3",
    "etcd-partition:lease=3",
    "zookeeper-partition:lease=4",
    "zookeeper-partition:lease=30",
    "redlock-restart",
]


def span(seconds: float) -> str:
    return f'"{millis(seconds)}ms"'


# The line of a scenario that has the same effect as a setting of the real servers.
SCENARIO_LINES: dict[str, Callable[[float], str]] = {
    "election-timeout": lambda s: f'etcd.election-timeout = "{millis(s)}ms..{millis(2 * s)}ms"',
    "heartbeat": lambda s: f"etcd.heartbeat = {span(s)}",
    "pre-vote": lambda on: f"etcd.pre-vote = {json.dumps(bool(on))}",
    "lease": lambda s: f"clients.expiry = {span(s)}",
    "tick": lambda s: f"zookeeper.tick = {span(s)}",
    "sync-limit": lambda ticks: f"zookeeper.sync-limit = {ticks}",
    "raft-multiplier": lambda factor: f"consul.raft-multiplier = {factor}",
    "lock-delay": lambda s: f"consul.lock-delay = {span(s)}",
    "down-after": lambda s: f"redis.down-after = {span(s)}",
}


class Row:
    """A question, and the settings that differ from the defaults: `etcd-lease:lease=8`."""

    def __init__(self, text: str) -> None:
        self.text = text
        self.name, _, changes = text.partition(":")
        if self.name not in QUESTIONS:
            known = ", ".join(QUESTIONS)
            raise argparse.ArgumentTypeError(f"unknown question `{self.name}`; use one of {known}")
        self.question = QUESTIONS[self.name]
        types: dict[str, Any] = {f.name.replace("_", "-"): f.type for f in fields(Settings)}
        self.changes: dict[str, Any] = {}
        for change in filter(None, changes.split(",")):
            key, _, value = change.partition("=")
            if key not in self.question.settings:
                known = ", ".join(self.question.settings)
                raise argparse.ArgumentTypeError(f"{self.name} has no `{key}`; it has {known}")
            try:
                self.changes[key] = types[key](value)
            except ValueError:
                number = "a whole number" if types[key] is int else "a number"
                raise argparse.ArgumentTypeError(f"`{key}` needs {number}, not `{value}`") from None
            if not 0 <= self.changes[key] <= 3600:
                raise argparse.ArgumentTypeError(f"`{key}` must be from 0 to 3600, not `{value}`")
        self.settings = Settings(**{key.replace("-", "_"): v for key, v in self.changes.items()})

    def measure(self) -> dict[str, Any]:
        """One trial. Its time is null if the cluster did not recover."""
        version, seconds = self.question.trial(self.settings)
        rounded = round(seconds, 3) if math.isfinite(seconds) else None
        return {"row": self.text, "version": version, "seconds": rounded}

    def predict(self, splitbrain: Path, seeds: int) -> list[float]:
        """The largest value of the measure in each run. The defaults come from `like`."""
        changes = [SCENARIO_LINES[key](value) for key, value in self.changes.items()]
        return self.simulate("predictions", changes, [str(splitbrain), "run", f"--seeds={seeds}"])

    def in_virtual_time(self, splitbrain: Path, seeds: int) -> list[float]:
        """The same for the real servers inside the simulation, if the question has a scenario."""
        if not (HERE / "virtual" / f"{self.name}.toml").exists():
            return []
        changes = [
            f'server.values.{key} = "{millis(value) if isinstance(value, float) else value}"'
            for key, value in self.changes.items()
        ]
        allowed = [f"--allow={name}" for name in PROGRAMS]
        return self.simulate(
            "virtual", changes, [str(splitbrain), *allowed, "run", f"--seeds={seeds}"]
        )

    def simulate(self, scenarios: str, changes: list[str], command: list[str]) -> list[float]:
        text = (HERE / scenarios / f"{self.name}.toml").read_text()
        # All faults heal at the end of the duration, so longer timeouts need a longer run.
        pairs = zip(astuple(self.settings), astuple(Settings()))
        stretch = max(value / default for value, default in pairs if default)
        duration = stretch * float(tomllib.loads(text)["duration"].removesuffix("s"))
        lines = [text, "[variants.measured]", f"duration = {span(duration)}", *changes]
        with tempfile.TemporaryDirectory() as folder:
            run = subprocess.run(
                [
                    *command,
                    "-",
                    "--quiet",
                    f"--measures={folder}/runs.json",
                    f"--failures={folder}",
                ],
                input="\n".join(lines),
                text=True,
                cwd=HERE / scenarios,
                capture_output=True,
                check=False,
            )
            if run.returncode != 0:
                sys.exit(f"the simulation of {self.text} failed:\n{run.stdout}{run.stderr}")
            [scenario] = json.loads(Path(folder, "runs.json").read_text())["scenarios"]
        return [largest(run["measured"], self.question.measure) for run in scenario["seeds"]]


def largest(measured: list[dict[str, Any]], measure: str) -> float:
    """A time that a run lacks never ended."""
    values = [m for m in measured if m["measure"] == measure and m.get("statistic") != "count"]
    return max((m["value"] / (1e9 if m["unit"] == "time" else 1) for m in values), default=math.inf)


def compare_times(real: list[float], predicted: list[float]) -> tuple[list[str], bool]:
    def summary(times: list[float]) -> str:
        return f"{statistics.median(times):.2f} s ({min(times):.1f} to {max(times):.1f})"

    difference = statistics.median(predicted) / statistics.median(real) - 1
    cells = [summary(real), summary(predicted), f"{round(difference * 100, 0) + 0:+.0f} %"]
    return cells, abs(difference) <= TOLERANCE


def compare_holders(real: list[float], predicted: list[float]) -> tuple[list[str], bool]:
    def summary(values: list[float]) -> str:
        return f"two holders in {100 * sum(value > 0 for value in values) / len(values):.0f} %"

    agree = any(real) == any(predicted)
    return [summary(real), summary(predicted), "same verdict" if agree else "other verdict"], agree


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"needs a whole number from 1, not `{text}`")
    return int(text)


def arguments() -> argparse.Namespace:
    questions = [f"  {name:23}{', '.join(q.settings)}" for name, q in QUESTIONS.items()]
    parser = argparse.ArgumentParser(
        description=__doc__,
        epilog="\n".join(["questions, and their settings (times in seconds):", *questions]),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("rows", nargs="*", type=Row, metavar="QUESTION[:KEY=VALUE,...]", help="default: the table")
    add("--trials", type=positive, help="real clusters for each row (default: 1 to 40)")
    add("--seeds", type=positive, default=100, help="simulated runs for each row (default: 100)")
    add("--splitbrain", type=Path, default=HERE.parents[1] / "target/release/splitbrain")
    add("--virtual", action="store_true", help="also run the real servers in virtual time")
    stored = parser.add_mutually_exclusive_group().add_argument
    stored("--save", type=Path, metavar="FILE", help="append each trial to FILE, as a JSON line")
    stored("--load", type=Path, metavar="FILE", help="use the trials in FILE; start no servers")
    options = parser.parse_args()
    if not options.splitbrain.is_file():
        parser.error(f"cannot find {options.splitbrain}; run `cargo build --release`")
    if options.load and not options.load.is_file():
        parser.error(f"cannot find {options.load}")
    return options


def real_trials(row: Row, options: argparse.Namespace) -> list[dict[str, Any]]:
    if options.load:
        stored = map(json.loads, options.load.read_text().splitlines())
        found = [trial for trial in stored if trial["row"] == row.text]
        return found or sys.exit(
            f"{options.load} has no trial of {row.text}; measure it with --save"
        )
    measured = []
    for _ in range(options.trials or row.question.trials):
        measured.append(row.measure())
        if options.save:
            with options.save.open("a") as file:
                print(json.dumps(measured[-1]), file=file)
    return measured


def main() -> int:
    options = arguments()
    # An exception kills the servers on its way out; the default action of SIGTERM leaves them.
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    columns = ["Row", "Version", "Trials", "Real", "Predicted", "Difference"]
    columns += ["Real, in virtual time"] if options.virtual else []
    print(f"| {' | '.join(columns)} |\n" + "|---" * len(columns) + "|")
    misses = []
    for row in options.rows or map(Row, TABLE):
        predicted = row.predict(options.splitbrain.resolve(), options.seeds)
        measured = real_trials(row, options)
        real = [math.inf if trial["seconds"] is None else trial["seconds"] for trial in measured]
        compare = compare_holders if row.question.measure == TWO_HOLDERS else compare_times
        cells, agree = compare(real, predicted)
        if options.virtual:
            seeds = options.trials or row.question.trials
            cells.append("")
            if virtual := row.in_virtual_time(options.splitbrain.resolve(), seeds):
                (_, summary, difference), is_real = compare_times(real, virtual)
                cells[-1] = f"{summary}, {difference}"
                agree = agree and is_real and compare_times(virtual, predicted)[1]
        versions = ", ".join(sorted({trial["version"] for trial in measured}))
        print(f"| `{row.text}` | {versions} | {len(real)} | {' | '.join(cells)} |", flush=True)
        if not agree:
            misses.append(row.text)
    for miss in misses:
        print(f"a simulation differs from the real servers: {miss}", file=sys.stderr)
    return 1 if misses else 0


if __name__ == "__main__":
    sys.exit(main())
