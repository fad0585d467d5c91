"""Runs each component of `components.toml` with one kill, and prints a table.

`.ci/components` starts it. The exit code is 1 if a component fails.
"""

import argparse
import json
import os
import re
import shlex
import subprocess
import sys
import tomllib
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path

from images import Builder, Recipe

VERDICTS = {0: "HOLDS", 1: "BROKEN", 3: "UNDECIDED", 124: "timeout"}
REAL_SECONDS = 900
NO_ANSWER = 7


@dataclass
class Component:
    """An entry of `components.toml`, which explains the fields."""

    title: str
    start: str
    port: int
    debian: str = ""
    conda: str = ""
    build: str = ""
    files: dict[str, str] = field(default_factory=dict)
    env: dict[str, str] = field(default_factory=dict)
    others: dict[str, str] = field(default_factory=dict)
    first: str = ""
    request: str = ""
    answer: str = "hello"
    start_seconds: int = 0
    dated: bool = False

    def scripts(self) -> dict[str, str]:
        request = self.request or f"curl -fsS -m 2 http://app:{self.port}/"
        scripts = {
            **{f"start-{name}": text for name, text in self.others.items()},
            "start-app": self.start,
            "first": self.first,
            "request": request,
            "check": f"answer=$(request) || exit {NO_ANSWER}\n"
            f'[ "$answer" != {shlex.quote(self.answer)} ] || exit 0\n'
            'echo "wrong answer: $answer"\nexit 1',
        }
        return {f"/usr/local/bin/{name}": f"#!/bin/sh -e\n{it}\n" for name, it in scripts.items()}

    def compose_file(self, image: str) -> str:
        lines = ["services:"]
        for name in [*self.others, "app"]:
            lines += [f"  {name}:", f"    image: {image}", f"    command: start-{name}"]
        lines += [f"    expose: [{self.port}]", f"    depends_on: [{', '.join(self.others)}]"]
        return "\n".join(lines) + "\n"

    def scenario(self, date: str) -> str:
        return f"""title    = {json.dumps(self.title + " answers again after a kill")}
protocol = "server"
duration = "{self.start_seconds + 12}s"
seeds    = 1
faults   = [{{ at = "{self.start_seconds + 6}s", kill = "app", for = "1s" }}]
network  = {{ delay = "50us..300us" }}

[server]
compose = "compose.yaml"
images  = "images.tar"
{date}
[server.test]
from          = "app"
first         = ["until first; do sleep 1; done", "until check; do sleep 1; done"]
drivers       = "check"
pause         = "1s"
allowed-codes = [{NO_ANSWER}]
finally       = "check"
"""

    def prepare(self, builder: Builder, folder: Path) -> str:
        """Writes the image, the compose file and the scenario. Returns the version."""
        # The clock starts at midnight, when today's certificates were not yet valid.
        date = f'date    = "{datetime.now(UTC).date() + timedelta(days=1)}"\n' if self.dated else ""
        # With the date in its recipe, the layer is built again each day.
        versions = builder.layer(folder, Recipe(self.debian, self.conda, f"{self.build}\n#{date}"))
        builder.archive(folder, self.files | self.scripts(), self.env)
        (folder / "compose.yaml").write_text(self.compose_file(folder.name))
        (folder / "compose.toml").write_text(self.scenario(date))
        package = re.split("[ =]", self.conda or self.debian)[0]
        return re.sub(r"^\d+:|[-+~].*", "", versions[package])


def cpu_seconds() -> float:
    times = os.times()
    return times.children_user + times.children_system


def run(splitbrain: Path, folder: Path) -> tuple[str, float]:
    """Returns the verdict and the CPU seconds. The file `output` gets the report."""
    command = ["timeout", str(REAL_SECONDS), str(splitbrain), "--allow=compose.yaml"]
    command += ["run", "compose.toml", "--jobs=1"]
    # This unpacks the image, which is no cost of the seed.
    subprocess.run([*command, "--dry-run"], cwd=folder, capture_output=True, check=False)
    begun = cpu_seconds()
    # splitbrain executes the first seed twice, and compares the executions.
    result = subprocess.run([*command, "--strict"], cwd=folder, capture_output=True, check=False)
    (folder / "output").write_bytes(result.stdout + result.stderr)
    return VERDICTS.get(result.returncode, "error"), cpu_seconds() - begun


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("splitbrain", type=Path)
    parser.add_argument("work", type=Path, help="the folder for packages, images and reports")
    parser.add_argument("names", nargs="*")
    parser.add_argument("--table", type=Path, default=Path(__file__).with_name("components.toml"))
    parser.add_argument("--prepare", action="store_true", help="only write the folders")
    arguments = parser.parse_intermixed_args()
    table = tomllib.loads(arguments.table.read_text())
    names = arguments.names or list(table)
    for name in set(names) - set(table):
        parser.error(f"there is no component `{name}`. Choose from: {' '.join(table)}")
    work = arguments.work.resolve()
    builder, failed = Builder(work), []
    print("| Component | Version | Verdict | Repeats | CPU s |\n|---|---|---|---|---|", flush=True)
    for name in names:
        component = Component(**table[name])
        cells = [component.title, component.prepare(builder, work / name)]
        if not arguments.prepare:
            verdict, seconds = run(arguments.splitbrain.resolve(), work / name)
            cells += [verdict, "yes" if verdict == "HOLDS" else "not shown", f"{seconds:.1f}"]
            if verdict != "HOLDS":
                failed.append(name)
        print("|", " | ".join(cells), "|", flush=True)
    for name in failed:
        print(f"error: {name} failed. See {work / name / 'output'}", file=sys.stderr)
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main())
