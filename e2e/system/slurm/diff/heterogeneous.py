"""Cases with heterogeneous jobs and steps."""

import dataclasses
import itertools
import random

from case import Case, Options

NEXT_PART = (":",)
NEXT_PART_LINE = "#SBATCH hetjob"
# The layouts for which Slurm also divides a part's tasks evenly.
ONE_HOST = [["-N1"], ["-n1"], ["-n2"], ["-N1", "-n3"], ["-N1", "--ntasks-per-node=2"]]
SIZES = [*ONE_HOST, ["-N2"], ["-N2", "-n3"], ["-N2", "--ntasks-per-node=2"]]
EXTRAS = [
    "-c2", "--mem=100M", "--mem=200M", "--mem-per-cpu=50", "--job-name=own", "--partition=short",
    "--gres=gpu:1", "--gpus-per-node=2",
]  # fmt: skip
STEPS = [
    [], ["--het-group=0"], ["--het-group=1"], ["--het-group=1", "-N1", "-n1"], ["--het-group=0,1"],
    ["--het-group=3"], ["--het-group=0", ":", "--het-group=1"], ["-N1", "-n1", ":", "-N1", "-n1"],
    ["--het-group=1", ":", "--het-group=0"], ["--het-group=1", ":", "--het-group=1"],
    ["--het-group=0-2"], ["--het-group=1,2"], [":"],
]  # fmt: skip


def as_options(words: list[str]) -> Options:
    return tuple((word,) for word in words)


def job_of_parts(rng: random.Random, tool: str, parts: list[list[str]]) -> Case:
    """A job without steps. Half of the batch jobs have their parts in the script."""
    words = [word for part in parts for word in (":", *part)][1:]
    if tool == "sbatch" and rng.random() < 0.5:
        lines = (NEXT_PART_LINE if word == ":" else f"#SBATCH {word}" for word in words)
        return Case(tool, directives=tuple(lines))
    return Case(tool, as_options(words))


def generate(rng: random.Random) -> Case:
    tool = rng.choice(["sbatch", "sbatch", "salloc", "srun"])
    sizes = rng.choices(SIZES, k=2) if rng.random() < 0.8 else rng.choices(ONE_HOST, k=3)
    parts = [size + rng.sample(EXTRAS, rng.choice([0, 1])) for size in sizes]
    case = job_of_parts(rng, tool, parts)
    if tool == "srun":
        return case
    steps = tuple(map(as_options, rng.sample(STEPS, 3)))
    return dataclasses.replace(case, steps=steps, exit_code=rng.choice([0, 0, 3]))


def covers(case: Case) -> bool:
    return NEXT_PART in case.options or NEXT_PART_LINE in case.directives


def first_part(case: Case) -> Case:
    """The first part as an ordinary job without steps."""
    options = itertools.takewhile(lambda option: option != NEXT_PART, case.options)
    lines = itertools.takewhile(lambda line: line != NEXT_PART_LINE, case.directives)
    return Case(case.tool, tuple(options), tuple(lines))
