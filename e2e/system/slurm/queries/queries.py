#!/usr/bin/env python3
"""Asks generated queries about the same jobs on Slurm 24.11 and XCE, and compares the answers.

A value must equal Slurm's, or that of XCE's last release. The recorded queries must equal Slurm's.
"""

import argparse
import collections
import os
import pathlib
import subprocess
import sys

import clusters
import recorded
from compare import Verdict, aligned_values, compare
from generate import generate
from query import Answer, Query

sys.path.append(str(pathlib.Path(__file__).resolve().parents[4]))
from e2e.system.slurm.last_release import known_gaps, programs
from e2e.system.slurm.last_release.known_gaps import Outcome, Values

MAX_QUERIES = 100_000


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev compare slurm", description=__doc__)
    add = parser.add_argument
    add("--queries", type=int, default=1000, metavar="N", help="number of queries")
    add("--seed", type=int, default=0, metavar="S", help="first seed (default: 0)")
    add("--built", type=pathlib.Path, default="bazel-bin", help=argparse.SUPPRESS)
    programs.add_option(parser)
    mode = parser.add_mutually_exclusive_group().add_argument
    mode("--self-check", action="store_true", help="compare Slurm with a second run of Slurm")
    mode("--record", action="store_true", help="only write Slurm's answers to answers.jsonl")
    mode("--recorded", action="store_true", help="ask the recorded queries; needs no Slurm")
    mode("--update-open", action="store_true", help="the same, and drop fixed seeds from open.txt")
    arguments = parser.parse_args()
    if not 1 <= arguments.queries <= MAX_QUERIES or arguments.seed < 0:
        parser.error(f"--queries must be 1 to {MAX_QUERIES}, and --seed at least 0")
    return arguments


def print_differences(verdict: Verdict) -> None:
    for kind, expected, actual in verdict.differences:
        print(f"  {kind}: expected {expected[:300]}, got {actual[:300]}")


def print_kinds(verdicts: dict[int, Verdict]) -> None:
    kinds = collections.defaultdict(list)
    for seed, verdict in verdicts.items():
        for difference in verdict.differences:
            kinds[difference.kind].append(seed)
    for kind, seeds in sorted(kinds.items()):
        print(f"{len(seeds):6} differ in {kind}, first seed {seeds[0]}")
    rules = collections.Counter(rule for one in verdicts.values() for rule in one.documented)
    for rule, count in rules.most_common():
        print(f"{count:6} have a documented difference: {rule}")


def print_counts(verdicts: dict[int, Verdict], known: str) -> None:
    """`known` says how many of the differing queries are known to differ."""
    differing = sum(bool(one.differences) for one in verdicts.values())
    documented = sum(bool(one.documented and not one.differences) for one in verdicts.values())
    print(
        f"{len(verdicts)} queries: {len(verdicts) - differing - documented} equal, {documented} "
        f"with only documented differences, {differing} with others ({known})"
    )


def report(queries: dict[int, Query], verdicts: dict[int, Verdict], known: set[int]) -> int:
    """Prints the differences, and returns how many seeds differ that are not `known` to."""
    differing = [seed for seed, verdict in verdicts.items() if verdict.differences]
    for seed in differing:
        print(f"{'open ' * (seed in known)}seed {seed}: {queries[seed]}")
        print_differences(verdicts[seed])
    print_kinds(verdicts)
    if fixed := sorted(known.difference(differing)):
        print(f"listed in {recorded.OPEN.name}, but no longer different:", *fixed)
    failed = len(set(differing) - known)
    print_counts(verdicts, f"{len(differing) - failed} known and open")
    print(f"{len(verdicts) - len(differing)} passed, {failed} failed")
    return failed


def judge(
    slurm: dict[Query, Answer],
    got: dict[Query, Answer],
    xce: clusters.Cluster,
    last: clusters.Cluster,
) -> dict[Query, tuple[Outcome, Values]]:
    """Judges this build's answers `got`, which differ from Slurm's."""

    def against_last(ours: dict[Query, Answer]) -> dict[Query, Values]:
        theirs = clusters.ask(last, list(ours))
        return {
            query: known_gaps.align(
                *aligned_values(query, slurm[query], ours[query], theirs[query])
            )
            for query in ours
        }

    first = against_last(got)
    doubtful = [query for query in got if known_gaps.third_values(first[query])]
    second = against_last(clusters.ask(xce, doubtful))
    return {query: known_gaps.judge(first[query], second.get(query, {})) for query in got}


def report_outcomes(
    queries: dict[int, Query],
    verdicts: dict[int, Verdict],
    judged: dict[Query, tuple[Outcome, Values]],
) -> int:
    """Prints the differing seeds with their outcomes, and returns how many have failed."""
    outcomes = []
    for seed, query in queries.items():
        if query in judged:
            outcome, values = judged[query]
            outcomes.append(outcome)
            print(f"{known_gaps.label(outcome)} seed {seed}: {query}")
            if outcome is Outcome.GAP:
                print_differences(verdicts[seed])
            else:
                print(known_gaps.describe(values))
    print_kinds(verdicts)
    print_counts(verdicts, f"{outcomes.count(Outcome.GAP)} known gaps")
    failed = outcomes.count(Outcome.FAILED)
    print(f"{known_gaps.summary(outcomes)}\n{len(queries) - failed} passed, {failed} failed")
    return failed


def main() -> int:
    arguments = parse_arguments()
    replays = arguments.recorded or arguments.update_open
    is_exact = replays or arguments.self_check or arguments.record
    last = None if is_exact else programs.find(arguments.old_bin)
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
    if last:
        differing = {q: got[q] for seed, q in queries.items() if verdicts[seed].differences}
        judged = judge(slurm, differing, cluster, clusters.xce(last, programs.site(last)))
        return 1 if report_outcomes(queries, verdicts, judged) else 0
    if arguments.update_open:
        known = sorted(recorded.open_seeds())
        kinds = {seed: [one.kind for one in verdicts[seed].differences] for seed in known}
        recorded.write_open({seed: names for seed, names in kinds.items() if names})
    return 1 if report(queries, verdicts, recorded.open_seeds() if replays else set()) else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"compare slurm: {error}", file=sys.stderr)
        sys.exit(2)
