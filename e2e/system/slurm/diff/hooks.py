"""Cases on hosts with a prolog and an epilog."""

import dataclasses
import random

import heterogeneous
from case import Case
from heterogeneous import as_options

EXTRAS = [
    "-c2", "--exclusive", "--gres=gpu:1", "--gpus-per-node=2", "--constraint=small", "--mem=1G",
    "--constraint=small|big", "--comment=some words", "--partition=short", "--time=5",
]  # fmt: skip
OF_SBATCH = ["--output=o-%j.txt", "--output=/dev/null", "--error=%x.err", "--input=/dev/zero"]


def _job(rng: random.Random, tool: str) -> Case:
    """Its step uses all hosts, because a host that the job never reaches may skip the prolog."""
    if rng.random() < 0.3:
        extras = (rng.sample(heterogeneous.EXTRAS, rng.choice([0, 1])) for _ in range(2))
        parts = [rng.choice(heterogeneous.SIZES) + more for more in extras]
        case = heterogeneous.job_of_parts(rng, tool, parts)
        return dataclasses.replace(case, steps=(as_options(["--het-group=0,1"]),))
    size = rng.choice([*heterogeneous.SIZES, [], ["-N3"], ["-N2", "-n8"]])
    extras = rng.sample(EXTRAS + OF_SBATCH * (tool == "sbatch"), rng.choice([0, 1, 2, 3]))
    return Case(tool, as_options(size + extras), steps=((),))


def generate(rng: random.Random) -> Case:
    case = _job(rng, rng.choice(["sbatch", "sbatch", "salloc", "srun"]))
    if case.tool == "srun":
        return dataclasses.replace(case, steps=(), hooks=True)
    return dataclasses.replace(case, exit_code=rng.choice([0, 3]), hooks=True)
