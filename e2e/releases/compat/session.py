"""Runs the command lines of commands.txt on a cluster."""

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import facts
from cluster import Cluster

HERE = Path(__file__).parent

# `await ID STATE` polls until the job is in that state.
PRELUDE = r"""set -o pipefail
await() { until xce job "$1" --json | grep -q "\"state\":\"$2\""; do sleep 0.02; done; }
"""


@dataclass(frozen=True)
class Step:
    """One command line and its result."""

    line: str
    output: str
    observations: list[facts.Observation]


def _numbers(release: str) -> list[int]:
    return [int(number) for number in release.split(".")]


def run(cluster: Cluster, release: str) -> Iterator[Step]:
    """Runs the command lines that `release` and the releases before it had, in order."""
    for line in (HERE / "commands.txt").read_text().splitlines():
        if line.startswith("## ") and _numbers(line[3:]) > _numbers(release):
            return
        if line and not line.startswith("#"):
            done = cluster.shell(PRELUDE + line)
            seen = facts.observe(line, done.returncode, done.stdout, done.stderr)
            yield Step(line, done.stdout + done.stderr, list(seen))
