#!/usr/bin/env python3
"""Asks generated queries about the same jobs on Slurm 24.11 and XCE, and compares the answers."""

import argparse
import collections
import os
import pathlib
import subprocess
import sys

import clusters
import recorded
from compare import Verdict, compare
from generate import generate
from query import Query

MAX_QUERIES = 100_000


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev slurm-diff", description=__doc__)
    add = parser.add_argument
    add("--queries", type=int, default=1000, metavar="N", help="number of queries")
    add("--seed", type=int, default=0, metavar="S", help="first seed (default: 0)")
    add("--built", type=pathlib.Path, default="bazel-bin", help=argparse.SUPPRESS)
    mode = parser.add_mutually_exclusive_group().add_argument
    mode("--self-check", action="store_true", help="compare Slurm with a second run of Slurm")
    mode("--record", action="store_true", help="only write Slurm's answers to answers.jsonl")
    mode("--recorded", action="store_true", help="ask the recorded queries; needs no Slurm")
    mode("--update-open", action="store_true", help="the same, and list the differing in open.txt")
    arguments = parser.parse_args()
    if not 1 <= arguments.queries <= MAX_QUERIES or arguments.seed < 0:
        parser.error(f"--queries must be 1 to {MAX_QUERIES}, and --seed at least 0")
    return arguments


def report(queries: dict[int, Query], verdicts: dict[int, Verdict], known: set[int]) -> int:
    """Prints the differences, and returns how many seeds differ that are not `known` to."""
    kinds = collections.defaultdict(list)
    for seed, verdict in verdicts.items():
        if verdict.differences:
            print(f"{'open ' * (seed in known)}seed {seed}: {queries[seed]}")
        for kind, expected, actual in verdict.differences:
            kinds[kind].append(seed)
            print(f"  {kind}: expected {expected[:300]}, got {actual[:300]}")
    for kind, seeds in sorted(kinds.items()):
        print(f"{len(seeds):6} differ in {kind}, first seed {seeds[0]}")
    rules = collections.Counter(rule for one in verdicts.values() for rule in one.documented)
    for rule, count in rules.most_common():
        print(f"{count:6} have a documented difference: {rule}")
    differing = {seed for seed, verdict in verdicts.items() if verdict.differences}
    documented = sum(bool(one.documented and not one.differences) for one in verdicts.values())
    passed, failed = len(verdicts) - len(differing), len(differing - known)
    if fixed := sorted(known - differing):
        print(f"listed in {recorded.OPEN.name}, but no longer different:", *fixed)
    print(
        f"{len(verdicts)} queries: {passed - documented} equal, {documented} with only documented "
        f"differences, {len(differing)} with others ({len(differing & known)} known and open)"
    )
    print(f"{passed} passed, {failed} failed")
    return failed


def main() -> int:
    arguments = parse_arguments()
    replays = arguments.recorded or arguments.update_open
    if replays:
        if os.geteuid() != 0:
            sys.exit("hosts with names of their own need root")
        queries, slurm = recorded.read()
    else:
        seeds = range(arguments.seed, arguments.seed + arguments.queries)
        fixed = recorded.FIXED_SEEDS if arguments.record else ()
        queries = {seed: generate(seed) for seed in (*seeds, *fixed)}
        slurm = clusters.reference(queries)
    if arguments.record:
        recorded.write(queries, slurm)
        return 0
    cluster = clusters.slurm() if arguments.self_check else clusters.xce(arguments.built)
    got = clusters.ask(cluster, list(slurm))
    verdicts = {
        seed: compare(query, slurm[query], got[query], arguments.self_check)
        for seed, query in queries.items()
    }
    if arguments.update_open:
        kinds = {seed: [one.kind for one in found] for seed, (found, _) in verdicts.items()}
        recorded.write_open({seed: names for seed, names in kinds.items() if names})
    return 1 if report(queries, verdicts, recorded.open_seeds() if replays else set()) else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"slurm-diff: {error}", file=sys.stderr)
        sys.exit(2)
