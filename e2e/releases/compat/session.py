"""Runs the command lines of commands.txt on a cluster."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import facts
from cluster import Cluster

HERE = Path(__file__).parent

# `await ID STATE` polls until the job is in that state. `keep_array` copies a submission's JSON,
# and sets $array for the following lines.
PRELUDE = r"""set -o pipefail
[ ! -e array.json ] || array=$(jq .id array.json)
keep_array() { tee array.json; }
await() { until xce job "$1" --json | grep -q "\"state\":\"$2\""; do sleep 0.02; done; }
"""
# How many IDs an array takes is not promised, so no ID is compared from this heading on.
_ARRAYS = "## Arrays"


@dataclass(frozen=True)
class Step:
    """One command line and its result."""

    line: str
    output: str
    observations: list[facts.Observation]


def run(cluster: Cluster, edit: Callable[[str], str] = str) -> Iterator[Step]:
    """Runs the command lines in order, as `edit` returns them."""
    fixed_ids = True
    for line in (HERE / "commands.txt").read_text().splitlines():
        fixed_ids = fixed_ids and line != _ARRAYS
        if line and not line.startswith("#"):
            done = cluster.shell(PRELUDE + edit(line))
            seen = facts.observe(line, done.returncode, done.stdout, done.stderr)
            kept = seen if fixed_ids else map(facts.without_id, seen)
            yield Step(line, done.stdout + done.stderr, list(kept))
