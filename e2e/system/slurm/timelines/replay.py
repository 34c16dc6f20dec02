#!/usr/bin/env python3
"""Replays the timelines in recorded/ on XCE. Run it in the folder of the built programs.

Each line of a file is an event with Slurm's answer. A file may end before its timeline does.
"""

import json
import pathlib
import subprocess
import sys

import accepted
import clusters
import report
from answer import Timeline

FOLDER = clusters.HERE / "recorded"
PATIENCE_S = 60  # only a failure waits this long


def record(timelines: dict[int, Timeline]) -> None:
    for seed, timeline in timelines.items():
        lines = (json.dumps(pair, sort_keys=True) + "\n" for pair in accepted.expected(timeline))
        (FOLDER / f"{seed}.jsonl").write_text("".join(lines))


def main() -> int:
    if subprocess.run(["unshare", "--pid", "--fork", "--mount-proc", "true"]).returncode:
        sys.exit("a PID namespace needs root")
    expected = {
        int(path.stem): [json.loads(line) for line in path.read_text().splitlines()]
        for path in FOLDER.glob("*.jsonl")
    }
    failed = 0
    for seed, got in clusters.play(clusters.xce(pathlib.Path()), expected, PATIENCE_S).items():
        if text := report.describe(expected[seed], got):
            failed += 1
            print(f"FAILED ./dev compare slurm --timelines 1 --seed {seed}\n{text}")
    print(f"{len(expected) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
