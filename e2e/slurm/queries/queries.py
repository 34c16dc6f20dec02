#!/usr/bin/env python3
"""Asks generated queries about the same jobs on Slurm 24.11 and XCE, and compares the answers."""

import argparse
import collections
import os
import pathlib
import subprocess
import sys

import clusters
from compare import compare
from generate import generate
from query import Answer, Query

RECORDED = clusters.HERE / "answers.jsonl"
MAX_RECORDED_BYTES = 6000  # of one answer
MAX_QUERIES = 100_000


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev slurm-diff", description=__doc__)
    add = parser.add_argument
    add("--queries", type=int, default=1000, metavar="N", help="number of queries")
    add("--seed", type=int, default=0, metavar="S", help="first seed (default: 0)")
    add("--built", type=pathlib.Path, default="bazel-bin", help=argparse.SUPPRESS)
    mode = parser.add_mutually_exclusive_group().add_argument
    mode("--self-check", action="store_true", help="compare Slurm with a second run of Slurm")
    mode("--record", action="store_true", help=f"only write Slurm's answers to {RECORDED.name}")
    mode("--recorded", action="store_true", help="ask the recorded queries; needs no Slurm")
    arguments = parser.parse_args()
    if not 1 <= arguments.queries <= MAX_QUERIES or arguments.seed < 0:
        parser.error(f"--queries must be 1 to {MAX_QUERIES}, and --seed at least 0")
    return arguments


def report(
    queries: dict[str, Query], slurm: dict[Query, Answer], got: dict[Query, Answer], is_slurm: bool
) -> int:
    """Prints the differences of the labelled queries, and returns how many differ."""
    kinds = collections.defaultdict(list)
    documented: collections.Counter[str] = collections.Counter()
    failed = 0
    for label, query in queries.items():
        differences, rules = compare(query, slurm[query], got[query], is_slurm)
        documented.update(rules)
        if differences:
            failed += 1
            print(f"{label}: {query}")
        for kind, expected, actual in differences:
            kinds[kind].append(label)
            print(f"  {kind}: expected {expected[:300]}, got {actual[:300]}")
    for kind, labels in sorted(kinds.items()):
        print(f"{len(labels):6} differ in {kind}, first {labels[0]}")
    for rule, count in documented.most_common():
        print(f"{count:6} have a documented difference: {rule}")
    print(f"{len(queries) - failed} passed, {failed} failed")
    return failed


def main() -> int:
    arguments = parse_arguments()
    if arguments.recorded:
        if os.geteuid() != 0:
            print("skipped all: hosts with names of their own need root")
            return 0
        slurm = clusters.read(RECORDED)
        queries = {f"line {number}": query for number, query in enumerate(slurm, 1)}
    else:
        seeds = range(arguments.seed, arguments.seed + arguments.queries)
        generated = {seed: generate(seed) for seed in seeds}
        slurm = clusters.reference(generated)
        queries = {f"seed {seed}": query for seed, query in generated.items()}
    if arguments.record:
        small = {query: one for query, one in slurm.items() if len(one.out) <= MAX_RECORDED_BYTES}
        RECORDED.write_text(clusters.lines(small))
        return 0
    cluster = clusters.slurm() if arguments.self_check else clusters.xce(arguments.built)
    got = clusters.ask(cluster, list(slurm))
    return 1 if report(queries, slurm, got, arguments.self_check) else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"slurm-diff: {error}", file=sys.stderr)
        sys.exit(2)
