#!/usr/bin/env python3
"""Measures the CPU time that the default swarm needs for its first failure in each wrong program of the tests.

Each program is searched from two ranges of seeds. A miss costs its whole search. With a second splitbrain, this also
prints that one's figures, and the ratio of the sums. It needs Python at /usr/bin/python3, and a C compiler.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

PROGRAMS = Path(__file__).resolve().parent.parent / "tests/programs"
FIRST_SEEDS = (0, 1024)
# A search has as many seeds as the last of these. The shorter ones only save time.
LENGTHS = (1, 6, 24)


@dataclass(frozen=True)
class Program:
    folder: Path
    scenario: str


@dataclass(frozen=True)
class Search:
    """`seeds` is the number of seeds up to the first failure, or None after a miss."""

    seeds: int | None
    seconds: float

    def __str__(self) -> str:
        return f"{self.seeds or 'miss':>5} {self.seconds:6.1f} s"


def wrong_programs(work: Path) -> list[Program]:
    collection, outages = (
        shutil.copytree(PROGRAMS / it, work / it) for it in ("collection", "outages")
    )
    subprocess.run(["sh", "build"], cwd=collection, check=True)
    pairs = re.findall(
        r"^\[variants\.(.+)\]", (collection / "pairs.toml").read_text(), re.MULTILINE
    )
    programs = [Program(collection, f"pairs.toml@{name}") for name in pairs]
    return programs + [
        Program(outages, f"{it.name}@wrong")
        for it in sorted(outages.glob("*.toml"))
        if it.stem != "ruff"
    ]


def run(splitbrain: Path, program: Program, first: int, count: int) -> Search:
    """Runs these seeds. Each guest is a child of splitbrain, so its time counts too."""
    allowed = [
        "/usr/bin/python3",
        "sh",
        *program.folder.glob("client.py"),
        *program.folder.glob("bin/*"),
    ]
    with tempfile.TemporaryDirectory() as failures, tempfile.TemporaryFile() as output:
        command = [str(splitbrain), *(f"--allow={it}" for it in allowed), "run", program.scenario]
        command += [
            f"--seeds={first}..+{count}",
            "--jobs=1",
            "--format=json",
            f"--failures={failures}",
        ]
        child = subprocess.Popen(
            command, cwd=program.folder, stdout=output, stderr=subprocess.DEVNULL
        )
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
        if child.returncode not in (0, 1, 3):
            sys.exit(f"error: this command failed in {program.folder.name}: {' '.join(command)}")
        output.seek(0)
        failed = [violation["seed"] for violation in json.load(output)["broken"]]
    return Search(min(failed) - first + 1 if failed else None, usage.ru_utime + usage.ru_stime)


def search(splitbrain: Path, program: Program, first: int) -> Search:
    for length in LENGTHS:
        result = run(splitbrain, program, first, length)
        if result.seeds is not None:
            # Time only the seeds up to the failure.
            return (
                result if result.seeds == length else run(splitbrain, program, first, result.seeds)
            )
    return result


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "splitbrain", type=Path, nargs="+", help="the program to measure, and perhaps another one"
    )
    parser.add_argument("--only", default="", help="a pattern for the names of the scenarios")
    parser.add_argument("--jobs", type=int, default=1)
    arguments = parser.parse_args()
    commands = [path.resolve() for path in arguments.splitbrain]

    def measure(program: Program) -> list[list[Search]]:
        return [[search(command, program, first) for first in FIRST_SEEDS] for command in commands]

    sums = [0.0] * len(commands)
    print(
        f"{'seeds and CPU time':36}",
        *[f"{f'from {first}':>14}" for first in FIRST_SEEDS] * len(commands),
    )
    with tempfile.TemporaryDirectory() as work, ThreadPoolExecutor(arguments.jobs) as pool:
        programs = [
            it for it in wrong_programs(Path(work)) if re.search(arguments.only, it.scenario)
        ]
        for program, results in zip(programs, pool.map(measure, programs), strict=True):
            print(f"{program.scenario:36}", *(it for own in results for it in own), flush=True)
            sums = [
                total + sum(it.seconds for it in own)
                for total, own in zip(sums, results, strict=True)
            ]

    print("Sum:", " and ".join(f"{total:.1f} s" for total in sums))
    if len(sums) == 2:
        print(f"Ratio: {sums[0] / sums[1]:.2f}")


if __name__ == "__main__":
    main()
