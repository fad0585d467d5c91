"""Searches for each bug, runs its control, and prints a table. `.ci/bugs` starts it.

A scenario has comments of the form `# Sign: PATTERN`. A failure is the published bug only if each
pattern occurs in its report or its log. The exit code is 1 if a control fails.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

BUGS = Path("tests/real/bugs")
RESULTS = Path("target/bugs")
FEWEST_CONTROL_SEEDS = 10
HOLDS, BROKEN, UNDECIDED = 0, 1, 3


@dataclass
class Search:
    first_seed: int | None = None
    seeds: int = 0
    seconds: float = 0


def cpu_seconds() -> float:
    times = os.times()
    return times.children_user + times.children_system


def programs(table: dict[str, Any]) -> Iterator[str]:
    for key, value in table.items():
        if isinstance(value, dict):
            yield from programs(value)
        elif key in ("bin", "client"):
            yield value


class Bug:
    def __init__(self, splitbrain: str, name: str) -> None:
        self.scenario = BUGS / name / "swarm.toml"
        self.results = RESULTS / name
        text = self.scenario.read_text()
        self.signs = re.findall(r"^# Sign: (.+)", text, re.MULTILINE)
        if not self.signs:
            sys.exit(f"error: {self.scenario} needs a line `# Sign: PATTERN`")
        allowed = sorted({"sh", *programs(tomllib.loads(text))})
        self.command = [splitbrain, *(f"--allow={it}" for it in allowed), "run", "--jobs=1"]

    def run(self, variant: str, start: int, end: int) -> tuple[int, Path]:
        """Returns the exit code, and the folder with the output and the failures."""
        folder = self.results / f"{variant}-{start}"
        folder.mkdir(parents=True)
        options = [f"{self.scenario}@{variant}", f"--seeds={start}..{end}", f"--failures={folder}"]
        with (folder / "output").open("w") as output:
            code = subprocess.call(self.command + options, stdout=output, stderr=output)
        if code not in (HOLDS, BROKEN, UNDECIDED):
            sys.exit((folder / "output").read_text())
        return code, folder

    def matching_seeds(self, folder: Path) -> Iterator[int]:
        for failure in folder.glob("*.json"):
            files = [failure.with_suffix(ending) for ending in (".txt", ".log")]
            words = [word for it in files if it.exists() for word in it.read_text().split()]
            if all(re.search(sign, " ".join(words)) for sign in self.signs):
                yield json.loads(failure.read_text())["seed"]

    def search(self, limit: float) -> Search:
        search, begun, batch = Search(), cpu_seconds(), 4
        while search.first_seed is None and batch > 0:
            code, folder = self.run("bug", search.seeds, search.seeds + batch)
            if code == UNDECIDED and search.seeds == 0:
                sys.exit((folder / "output").read_text())
            search.first_seed = min(self.matching_seeds(folder), default=None)
            search.seeds += batch
            search.seconds = cpu_seconds() - begun
            # Each batch has its own start, so batches grow.
            affordable = int((limit - search.seconds) * search.seeds / search.seconds)
            batch = min(search.seeds, 32, affordable)
        return search


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("splitbrain")
    parser.add_argument("limit", type=float, help="CPU seconds for each search")
    parser.add_argument("names", nargs="+")
    arguments = parser.parse_args()
    found = held = 0
    print("| Bug | First seed | Seeds run | CPU s | Control |\n|---|---|---|---|---|", flush=True)
    for name in arguments.names:
        bug = Bug(arguments.splitbrain, name)
        shutil.rmtree(bug.results, ignore_errors=True)
        search = bug.search(arguments.limit)
        seeds = max(FEWEST_CONTROL_SEEDS, (search.first_seed or 0) + 1)
        code, _ = bug.run("control", 0, seeds)
        found += search.first_seed is not None
        held += code == HOLDS
        first = "missed" if search.first_seed is None else search.first_seed
        verdict = {HOLDS: "holds", BROKEN: "FAILS", UNDECIDED: "UNDECIDED"}[code]
        cells = [name, first, search.seeds, round(search.seconds), f"{verdict} in {seeds} seeds"]
        print("|", " | ".join(map(str, cells)), "|", flush=True)
    total = len(arguments.names)
    print(f"\nFound: {found} of {total}. Controls that hold: {held}. Reports are in {RESULTS}.")
    return int(held < total)


if __name__ == "__main__":
    sys.exit(main())
