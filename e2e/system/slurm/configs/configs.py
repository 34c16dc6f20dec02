#!/usr/bin/env python3
"""Imports generated slurm.conf files, and compares the result with what real Slurm makes of them.

The defaults that the import assumes must be Slurm's. The file that Slurm writes, with all its
defaults, must give the same cluster and the same differences. Where `scontrol show` differs after
the import, the import must have named that setting, and the harmful ones first.
"""

import argparse
import json
import pathlib
import re
import subprocess
import sys
import tempfile

from generate import generate
from imported import import_into_cluster
from rules import faults

HERE = pathlib.Path(__file__).resolve().parent
RECORDED = HERE / "answers.jsonl"
OUTPUTS = ("config", "partitions", "nodes", "written")
MAX_CONFIGS = 1000
Answer = tuple[int, dict[str, str]]  # the seed, and its OUTPUTS


def without_empty_settings(text: str) -> str:
    lines = (" ".join(line.split()) for line in text.split("Cgroup Support")[0].splitlines())
    return "\n".join(
        line for line in lines if "=" in line and line[0] != "#" and "= (null" not in line
    )


def ask_slurm(seeds: range) -> list[Answer]:
    """Leaves out, and reports, the files that Slurm refuses."""
    subprocess.run([HERE.parent / "diff/fetch_slurm.sh"], check=True)
    with tempfile.TemporaryDirectory() as top:
        folders = {seed: pathlib.Path(top, str(seed)) for seed in seeds}
        for seed, folder in folders.items():
            folder.mkdir()
            for name, text in generate(seed).items():
                (folder / name).write_text(text)
        slurm = [str(HERE.parent / "diff/real_slurm.sh"), "--no-daemons"]
        subprocess.run([*slurm, HERE / "read_files.sh", *folders.values()], check=True)
        answers = []
        for seed, folder in folders.items():
            if (folder / "written").exists():
                texts = {name: (folder / name).read_text() for name in OUTPUTS}
                answers.append((seed, {n: without_empty_settings(texts[n]) for n in texts}))
            else:
                last_line = (folder / "log").read_text().splitlines()[-1]
                print(f"Slurm refuses seed {seed}: {last_line}")
        return answers


def written_out(slurm: dict[str, str]) -> str:
    """`scontrol write config` omits settings of partitions, so these lines are the shown ones."""
    lines = [line for line in slurm["written"].splitlines() if not line.startswith("PartitionName")]
    no_setting = r" (Total\w+|TRES|JobDefaults|NodeSets)=\S+| \w+MemPerNode=UNLIMITED"
    return "\n".join([*lines, re.sub(no_setting, "", slurm["partitions"])])


def passes(built: pathlib.Path, answer: Answer) -> bool:
    seed, slurm = answer
    files = generate(seed)
    given = import_into_cluster(built, files, with_hosts=True)
    written = import_into_cluster(built, {**files, "slurm.conf": written_out(slurm)})
    found = list(faults(slurm, given, written))
    if found:
        print(f"FAILED seed {seed}: the import differs from Slurm", *found, sep="\n  ")
        for name, text in files.items():
            print(f"  {name}:", *text.splitlines(), sep="\n    ")
    return not found


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev compare slurm", description=__doc__)
    add = parser.add_argument
    add("--configs", type=int, default=20, metavar="N", help="number of files")
    add("--seed", type=int, default=0, metavar="S", help="first seed (default: 0)")
    add("--built", type=pathlib.Path, default="bazel-bin", help=argparse.SUPPRESS)
    mode = parser.add_mutually_exclusive_group().add_argument
    mode("--record", action="store_true", help="only write Slurm's answers to answers.jsonl")
    mode("--recorded", action="store_true", help="use the recorded answers; needs no Slurm")
    arguments = parser.parse_args()
    if not 1 <= arguments.configs <= MAX_CONFIGS or arguments.seed < 0:
        parser.error(f"--configs must be 1 to {MAX_CONFIGS}, and --seed at least 0")
    seeds = range(arguments.seed, arguments.seed + arguments.configs)
    if arguments.recorded:
        answers = [json.loads(line) for line in RECORDED.read_text().splitlines()]
    else:
        answers = ask_slurm(seeds)
    if arguments.record:
        RECORDED.write_text("".join(json.dumps(answer) + "\n" for answer in answers))
        return 0
    passed = sum(passes(arguments.built.absolute(), answer) for answer in answers)
    print(f"{passed} passed, {len(answers) - passed} failed")
    return 0 if answers and passed == len(answers) else 1


if __name__ == "__main__":
    sys.exit(main())
