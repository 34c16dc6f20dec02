#!/usr/bin/env python3
"""Plays generated events on Debian's Slurm and on XCE, and compares the answers after each."""

import argparse
import collections
import json
import os
import pathlib
import subprocess
import sys
import zlib

import accepted
import clusters
import replay
import report
from answer import Timeline

BUILT = clusters.HERE.parents[3] / "bazel-bin"
# The files on which Slurm's answers depend.
SOURCES = "answer.py event.sh events.py hook.sh job.py play.py queries.py ../diff/real_slurm.sh"


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev slurm-diff", description=__doc__)
    add = parser.add_argument
    add("--timelines", type=int, required=True, metavar="N", help="number of timelines")
    add("--seed", type=int, default=0, metavar="S", help="first seed (default: 0)")
    add("--slurm", choices=("22.05", "24.11"), default="24.11", help="reference (default: 24.11)")
    add("--at-once", type=int, default=25, metavar="N", help="timelines per cluster (default: 25)")
    add("--self-check", action="store_true", help="compare Slurm with a second run of Slurm")
    add("--fresh", action="store_true", help="replace Slurm's cached answers")
    add("--record", action="store_true", help="only record these timelines for replay.py")
    arguments = parser.parse_args()
    if arguments.timelines < 1 or arguments.seed < 0 or not 1 <= arguments.at_once <= 100:
        parser.error("--timelines must be at least 1, --seed at least 0, and --at-once 1 to 100")
    if arguments.record and (arguments.self_check or arguments.timelines > arguments.at_once):
        parser.error("--record takes no --self-check, and at most --at-once timelines")
    return arguments


def reference(release: str, seeds: range, fresh: bool) -> dict[int, Timeline]:
    """Slurm's timelines. They are cached, because each takes minutes."""
    version = zlib.crc32(b"".join((clusters.HERE / name).read_bytes() for name in SOURCES.split()))
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache"))
    folder = cache / f"xce/slurm-timelines-{release}-{version:08x}"
    folder.mkdir(parents=True, exist_ok=True)
    paths = {seed: folder / f"{seed}.json" for seed in seeds}
    if missing := [seed for seed in seeds if fresh or not paths[seed].exists()]:
        played = clusters.play(clusters.slurm(release), {seed: [] for seed in missing})
        for seed, timeline in played.items():
            paths[seed].write_text(json.dumps(timeline))
    return {seed: json.loads(path.read_text()) for seed, path in paths.items()}


def main() -> int:
    arguments = parse_arguments()
    seeds = range(arguments.seed, arguments.seed + arguments.timelines)
    if arguments.record:
        replay.record(reference(arguments.slurm, seeds, arguments.fresh))
        return 0
    cluster = clusters.xce(BUILT, arguments.slurm)
    if arguments.self_check:
        cluster = clusters.slurm(arguments.slurm)
    options = f"--slurm {arguments.slurm}" + " --self-check" * arguments.self_check
    kinds = collections.defaultdict(list)
    failed = corrected = 0
    for i in range(0, len(seeds), arguments.at_once):
        expected = reference(arguments.slurm, seeds[i : i + arguments.at_once], arguments.fresh)
        if not arguments.self_check:
            for seed, timeline in expected.items():
                expected[seed] = accepted.expected(timeline)
                corrected += expected[seed] != [tuple(pair) for pair in timeline]
        for seed, got in clusters.play(cluster, expected).items():
            if text := report.describe(expected[seed], got):
                failed += 1
                print(f"./dev slurm-diff --timelines 1 --seed {seed} {options}\n{text}", flush=True)
            for kind in report.kinds(expected[seed], got):
                kinds[kind].append(seed)
    for kind, found in sorted(kinds.items()):
        print(f"{len(found):6} differ in {kind}, first seed {found[0]}")
    print(f"{corrected:6} have a documented difference")
    print(f"{len(seeds) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"slurm-diff: {error}", file=sys.stderr)
        sys.exit(2)
