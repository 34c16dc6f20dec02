#!/usr/bin/env python3
"""Plays generated events on Debian's Slurm and on XCE, and compares the answers after each.

A value must equal Slurm's, or that of XCE's last release.
"""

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

sys.path.append(str(pathlib.Path(__file__).resolve().parents[4]))
from e2e.system.slurm.last_release import known_gaps, programs
from e2e.system.slurm.last_release.known_gaps import Outcome, Values

BUILT = clusters.HERE.parents[3] / "bazel-bin"
# The files on which Slurm's answers depend.
SOURCES = "answer.py event.sh events.py hook.sh job.py play.py queries.py ../diff/real_slurm.sh"


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev compare slurm", description=__doc__)
    add = parser.add_argument
    add("--timelines", type=int, required=True, metavar="N", help="number of timelines")
    add("--seed", type=int, default=0, metavar="S", help="first seed (default: 0)")
    add("--at-once", type=int, default=25, metavar="N", help="timelines per cluster (default: 25)")
    add("--self-check", action="store_true", help="compare Slurm with a second run of Slurm")
    add("--fresh", action="store_true", help="replace Slurm's cached answers")
    add("--record", action="store_true", help="only record these timelines for replay.py")
    programs.add_option(parser)
    arguments = parser.parse_args()
    if arguments.timelines < 1 or arguments.seed < 0 or not 1 <= arguments.at_once <= 100:
        parser.error("--timelines must be at least 1, --seed at least 0, and --at-once 1 to 100")
    if arguments.record and (arguments.self_check or arguments.timelines > arguments.at_once):
        parser.error("--record takes no --self-check, and at most --at-once timelines")
    return arguments


def reference(seeds: range, fresh: bool) -> dict[int, Timeline]:
    """Slurm's timelines. They are cached, because each takes minutes."""
    version = zlib.crc32(b"".join((clusters.HERE / name).read_bytes() for name in SOURCES.split()))
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache"))
    folder = cache / f"xce/slurm-timelines-{version:08x}"
    folder.mkdir(parents=True, exist_ok=True)
    paths = {seed: folder / f"{seed}.json" for seed in seeds}
    if missing := [seed for seed in seeds if fresh or not paths[seed].exists()]:
        played = clusters.play(clusters.slurm(), {seed: [] for seed in missing})
        for seed, timeline in played.items():
            paths[seed].write_text(json.dumps(timeline))
    return {seed: json.loads(path.read_text()) for seed, path in paths.items()}


def judge(
    expected: dict[int, Timeline],
    got: dict[int, Timeline],
    xce: clusters.Cluster,
    last: clusters.Cluster,
) -> dict[int, tuple[Outcome, Values]]:
    """Judges this build's timelines `got`, which differ from the expected ones."""

    def play(cluster: clusters.Cluster, seeds: list[int]) -> dict[int, Timeline]:
        return clusters.play(cluster, {seed: expected[seed] for seed in seeds}) if seeds else {}

    def against_last(ours: dict[int, Timeline]) -> dict[int, Values]:
        return {
            seed: known_gaps.align(*report.aligned_values(expected[seed], ours[seed], theirs))
            for seed, theirs in play(last, list(ours)).items()
        }

    first = against_last(got)
    second = against_last(play(xce, [s for s in got if known_gaps.third_values(first[s])]))
    return {seed: known_gaps.judge(first[seed], second.get(seed, {})) for seed in got}


def main() -> int:
    arguments = parse_arguments()
    seeds = range(arguments.seed, arguments.seed + arguments.timelines)
    if arguments.record:
        replay.record(reference(seeds, arguments.fresh))
        return 0
    if arguments.self_check:
        cluster, last = clusters.slurm(), None
    else:
        cluster = clusters.xce(BUILT)
        last = clusters.xce(programs.find(arguments.old_bin), programs.AS_SLURM)
    kinds = collections.defaultdict(list)
    outcomes = []
    corrected = 0
    for i in range(0, len(seeds), arguments.at_once):
        expected = reference(seeds[i : i + arguments.at_once], arguments.fresh)
        if not arguments.self_check:
            for seed, timeline in expected.items():
                expected[seed] = accepted.expected(timeline)
                corrected += expected[seed] != [tuple(pair) for pair in timeline]
        played = clusters.play(cluster, expected)
        differing = {s: got for s, got in played.items() if report.describe(expected[s], got)}
        judged = judge(expected, differing, cluster, last) if last else {}
        for seed, got in differing.items():
            outcome, values = judged.get(seed, (Outcome.FAILED, {}))
            outcomes.append(outcome)
            print(f"{known_gaps.label(outcome)} seed {seed}: differs from Slurm")
            print(report.describe(expected[seed], got), flush=True)
            if third := known_gaps.third_values(values):
                print(f"  Third values:\n{known_gaps.describe(third)}", flush=True)
            for kind in report.kinds(expected[seed], got):
                kinds[kind].append(seed)
    for kind, found in sorted(kinds.items()):
        print(f"{len(found):6} differ in {kind}, first seed {found[0]}")
    print(f"{corrected:6} have a documented difference")
    if last:
        print(known_gaps.summary(outcomes))
    failed = outcomes.count(Outcome.FAILED)
    print(f"{len(seeds) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"compare slurm: {error}", file=sys.stderr)
        sys.exit(2)
