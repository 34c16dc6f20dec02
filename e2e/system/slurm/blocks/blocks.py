#!/usr/bin/env python3
"""Compares XCE's block rules with Slurm 26.05's, on generated topologies and jobs.

For each job, both must refuse it, make it wait, or start it on equally many blocks. Jobs that get
other numbers of hosts per block are counted, because the rules leave that choice open.
"""

import argparse
import collections
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import layouts
from commands import Answer

HERE = pathlib.Path(__file__).resolve().parent
RECORDING = HERE / "answers.jsonl"
NAMESPACES = ["unshare", "--net", "--mount", "--uts", "--pid", "--fork", "--mount-proc"]

Answers = dict[int, list[Answer]]  # by seed


def collect(command: list[str], seeds: list[int]) -> Answers:
    printed = subprocess.check_output([*command, *map(str, seeds)], text=True)
    return dict(zip(seeds, map(json.loads, printed.splitlines()), strict=True))


def ask_slurm(seeds: list[int]) -> Answers:
    subprocess.run([HERE.parent / "diff/fetch_slurm.sh", "26.05"], check=True)
    program = [sys.executable, "-B", str(HERE / "on_slurm.py")]
    return collect([*NAMESPACES, "--kill-child", *program], seeds)


def ask_xce(built: pathlib.Path, seeds: list[int]) -> Answers:
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "hosts").write_text("".join(f"n{i + 1}\n" for i in range(layouts.HOSTS)))
        for hook in ("prolog", "epilog"):
            shutil.copy("/bin/true", folder / hook)
        cluster = [str(HERE.parent / "timelines/xce_cluster.sh"), str(built), name]
        program = [sys.executable, "-B", str(HERE / "on_xce.py"), str(built / "cli/xce"), name]
        return collect(cluster + program, seeds)


def record(answers: Answers) -> None:
    with RECORDING.open("w") as file:
        for seed, of_seed in answers.items():
            layout = layouts.generate(seed)
            facts = {"seed": seed, "block_sizes": layout.block_sizes, "busy": layout.busy}
            for job, answer in zip(layout.jobs, of_seed, strict=True):
                print(json.dumps({**facts, "job": job, "slurm": answer}), file=file)


def recorded() -> Answers:
    answers: Answers = collections.defaultdict(list)
    for line in map(json.loads, RECORDING.read_text().splitlines()):
        of_seed = answers[line["seed"]]
        if layouts.generate(line["seed"]).jobs[len(of_seed)] != line["job"]:
            sys.exit("the generator has changed; run ./dev compare slurm --blocks 18 --record")
        of_seed.append(line["slurm"])
    return answers


def judge(layout: layouts.Layout, job: str, slurm: Answer, xce: Answer) -> str:
    if slurm == xce:
        return "same"
    sizes = layout.block_sizes
    hosts, *segment = map(int, re.findall(r"\d+", job))
    if xce == "refused" and segment and min(hosts, *segment) > sizes[0]:
        return "known: XCE refuses a segment that is larger than a block"
    if slurm == "refused" and not segment and hosts > layouts.HOSTS - layouts.HOSTS % sizes[-1]:
        return "known: Slurm refuses a job that needs the incomplete last group of blocks"
    if isinstance(slurm, str) or isinstance(xce, str):
        return "DIFFERENT"
    if sorted(slurm) == sorted(xce):
        return "same numbers in other blocks"
    return "other numbers in equally many blocks" if slurm.count(0) == xce.count(0) else "DIFFERENT"


def compare(slurm: Answers, xce: Answers) -> int:
    verdicts: collections.Counter[str] = collections.Counter()
    for seed, answers in xce.items():
        layout = layouts.generate(seed)
        for job, theirs, ours in zip(layout.jobs, slurm[seed], answers, strict=True):
            verdict = judge(layout, job, theirs, ours)
            verdicts[verdict] += 1
            if verdict == "DIFFERENT":
                print(f"seed {seed}, sizes {layout.block_sizes}, busy {layout.busy}: {job}")
                print(f"  Slurm: {theirs}\n  XCE:   {ours}")
    for verdict, count in verdicts.most_common():
        print(f"{count:4} {verdict}")
    return 1 if verdicts["DIFFERENT"] else 0


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev compare slurm", description=__doc__)
    parser.add_argument("--blocks", type=int, required=True, metavar="N", help="try N topologies")
    parser.add_argument("--seed", type=int, default=1, help="seed of the first one")
    parser.add_argument("--built", default="bazel-bin", help="folder of XCE's programs")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--record", action="store_true", help="only store Slurm's answers")
    mode.add_argument("--recorded", action="store_true", help="use Slurm's stored answers")
    flags = parser.parse_args()
    if os.geteuid() != 0 or subprocess.run([*NAMESPACES, "true"], check=False).returncode != 0:
        sys.exit("namespaces need root")
    seeds = list(range(flags.seed, flags.seed + flags.blocks))
    slurm = recorded() if flags.recorded else ask_slurm(seeds)
    if missing := set(seeds) - set(slurm):
        parser.error(f"seed {min(missing)} is not recorded")
    if flags.record:
        record(slurm)
        return 0
    return compare(slurm, ask_xce(pathlib.Path(flags.built).absolute(), seeds))


if __name__ == "__main__":
    sys.exit(main())
