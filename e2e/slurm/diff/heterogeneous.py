"""Cases with heterogeneous jobs. They have seeds of their own, because Slurm starts them slowly."""

import dataclasses
import itertools
import random

from case import Case, Options

FIRST_SEED = 5_000_000
NEXT_PART = (":",)
# The layouts for which Slurm also divides a part's tasks evenly.
SIZES = [
    ["-N1"], ["-n1"], ["-n2"], ["-N1", "-n3"], ["-N1", "--ntasks-per-node=2"], ["-N2"],
    ["-N2", "-n3"], ["-N2", "--ntasks-per-node=2"],
]  # fmt: skip
EXTRAS = ["-c2", "--mem=100M", "--mem=200M", "--job-name=own", "--partition=short"]
STEPS = [
    [], ["--het-group=0"], ["--het-group=1"], ["--het-group=1", "-N1", "-n1"], ["--het-group=0,1"],
    ["--het-group=3"], ["--het-group=0", ":", "--het-group=1"], ["-N1", "-n1", ":", "-N1", "-n1"],
    ["--het-group=1", ":", "--het-group=0"], ["--het-group=1", ":", "--het-group=1"],
]  # fmt: skip


def _options(words: list[str]) -> Options:
    return tuple((word,) for word in words)


def generate(seed: int) -> Case:
    rng = random.Random(seed)
    tool = rng.choice(["sbatch", "sbatch", "salloc", "srun"])
    first, second = (rng.choice(SIZES) + rng.sample(EXTRAS, rng.choice([0, 1])) for _ in range(2))
    steps = () if tool == "srun" else tuple(map(_options, rng.sample(STEPS, 3)))
    return Case(tool, _options([*first, ":", *second]), steps=steps)


def covers(case: Case) -> bool:
    return NEXT_PART in case.options


def first_part(case: Case) -> Case:
    """The first part as an ordinary job without steps."""
    options = itertools.takewhile(lambda option: option != NEXT_PART, case.options)
    return dataclasses.replace(case, options=tuple(options), steps=())
