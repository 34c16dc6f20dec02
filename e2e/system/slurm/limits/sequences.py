#!/usr/bin/env python3
"""Runs generated sacctmgr changes, submissions and queries, and compares XCE with Slurm 24.11.

A submission must be accepted or refused as by Slurm, and a query must print the same rows.
"""

import argparse
import json
import pathlib
import subprocess
import sys

from generate import USER, generate

HERE = pathlib.Path(__file__).resolve().parent
RECORDED = HERE / "answers.jsonl"
MAX_SEQUENCES = 1000
Answers = dict[int, list[str]]  # by seed: one for each of its commands


def answer(command: str) -> str:
    """Runs a command in the current cluster, and returns what is compared."""
    if command.startswith("sbatch"):
        words = ["env", "HOME=/", "setpriv", f"--reuid={USER}", *command.split()]
        code = subprocess.run(words, cwd="/", capture_output=True, check=False).returncode
        return {0: "accepted", 1: "refused"}.get(code, f"exit code {code}")
    output = subprocess.run(command.split(), capture_output=True, text=True, check=False).stdout
    # Slurm's exit code also says whether a value was there already. The queries show the effect.
    return "" if command.startswith("sacctmgr -i") else " ".join(sorted(output.split()))


def ask(cluster: list[str], seeds: range) -> Answers:
    """`cluster` is a command that runs its arguments in a new cluster."""
    inside = [sys.executable, "-B", __file__, "--inside", "--seed", str(seeds.start)]
    command = [*cluster, *inside, "--sequences", str(len(seeds))]
    return parse(subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout)


def parse(text: str) -> Answers:
    return dict(json.loads(line) for line in text.splitlines())


def ask_slurm(seeds: range) -> Answers:
    subprocess.run([HERE.parent / "diff/fetch_slurm.sh"], check=True)
    return ask([str(HERE.parent / "diff/real_slurm.sh"), "--queries"], seeds)


def expected_answer(command: str, slurm: str) -> str:
    """Slurm's squeue shows a pending job's QOS as it was typed, and XCE's as it is stored."""
    return " ".join(sorted(slurm.lower().split())) if command.startswith("squeue") else slurm


def report(slurm: Answers, xce: Answers) -> int:
    """Prints each differing sequence up to its first difference, and returns their number."""
    failed = 0
    for seed, answers in slurm.items():
        expected = map(expected_answer, generate(seed), answers)
        pairs = list(zip(expected, xce[seed], strict=True))
        first = next((i for i, (theirs, ours) in enumerate(pairs) if theirs != ours), None)
        if first is not None:
            failed += 1
            print(
                f"FAILED seed {seed}: the last answer differs",
                *generate(seed)[: first + 1],
                sep="\n  ",
            )
            print(f"  Slurm: {pairs[first][0]}\n  XCE:   {pairs[first][1]}")
    print(f"{len(slurm) - failed} passed, {failed} failed")
    return failed


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev compare slurm", description=__doc__)
    add = parser.add_argument
    add("--sequences", type=int, default=40, metavar="N", help="number of sequences")
    add("--seed", type=int, default=0, metavar="S", help="first seed (default: 0)")
    add("--built", type=pathlib.Path, default="bazel-bin", help=argparse.SUPPRESS)
    mode = parser.add_mutually_exclusive_group().add_argument
    mode("--record", action="store_true", help="only write Slurm's answers to answers.jsonl")
    mode("--recorded", action="store_true", help="run the recorded sequences; needs no Slurm")
    mode("--inside", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if not 1 <= arguments.sequences <= MAX_SEQUENCES or arguments.seed < 0:
        parser.error(f"--sequences must be 1 to {MAX_SEQUENCES}, and --seed at least 0")
    seeds = range(arguments.seed, arguments.seed + arguments.sequences)
    if arguments.inside:
        for seed in seeds:
            print(json.dumps([seed, [answer(command) for command in generate(seed)]]))
        return 0
    slurm = parse(RECORDED.read_text()) if arguments.recorded else ask_slurm(seeds)
    if arguments.record:
        RECORDED.write_text("".join(json.dumps(row) + "\n" for row in slurm.items()))
        return 0
    site = [str(arguments.built / "e2e/framework/site")]
    return 1 if report(slurm, ask(site, range(min(slurm), max(slurm) + 1))) else 0


if __name__ == "__main__":
    sys.exit(main())
