"""Turns a seed into a test case. The same seed always gives the same case."""

import dataclasses
import random

import heterogeneous
import hooks
from case import Case, Option, Options

# From here on, some seeds have heterogeneous jobs or hooks. Earlier ones keep their meaning.
FIRST_MIXED_SEED = 400_000
LETTERS = {
    "nodes": "N", "ntasks": "n", "cpus-per-task": "c", "gpus": "G", "distribution": "m",
    "nodelist": "w", "exclude": "x", "overcommit": "O", "relative": "r", "preserve-env": "E",
    "time": "t", "job-name": "J", "partition": "p", "constraint": "C", "output": "o", "error": "e",
    "array": "a", "dependency": "d",
}  # fmt: skip
# "--tasks" looks like --ntasks, but is short for --tasks-per-node.
ALIASES = {"ntasks": "tasks", "ntasks-per-node": "tasks-per-node", "cpus-per-task": "cpus-per-t"}

# Option name -> (weight, values). An empty value is an option without an argument.
Pool = dict[str, tuple[int, list[str]]]

JOB: Pool = {
    "nodes": (10, ["1", "2", "2", "2", "3", "4", "1-2", "2-4"]),
    "ntasks": (10, ["1", "2", "3", "4", "5", "6", "8", "12", "20"]),
    "ntasks-per-node": (6, ["1", "2", "3", "4", "8"]),
    "cpus-per-task": (6, ["1", "2", "3", "4", "8"]),
    "exclusive": (4, [""]),
    "mem": (2, ["500M", "1G", "2000", "2gb", "0"]),
    "mem-per-cpu": (2, ["50", "1G", "8000M"]),
    "distribution": (2, ["block", "cyclic", "block:block", "cyclic:cyclic", "*:block"]),
    "overcommit": (1, [""]),
    "mincpus": (1, ["2", "6"]),
    "ntasks-per-socket": (1, ["2", "4"]),
    "nodelist": (1, ["n2", "n[1-2]", "n2,n4"]),
    "exclude": (1, ["n1", "n[2-3]"]),
    "contiguous": (1, [""]),
    "constraint": (1, ["small", "big", "small|big"]),
}
JOB_GPUS: Pool = {
    "gres": (6, ["gpu", "gpu:1", "gpu:2", "gpu:2"]),
    "gpus": (3, ["1", "2", "4"]),
    "gpus-per-node": (4, ["1", "2"]),
    "gpus-per-task": (4, ["1", "1", "2"]),
}
PER_GPU: Pool = {
    "cpus-per-gpu": (2, ["1", "2", "4"]),
    "mem-per-gpu": (2, ["500", "1G"]),
    "ntasks-per-gpu": (2, ["1", "2"]),
}
SMALL_JOB: Pool = {
    "nodes": (4, ["1", "2"]),
    "ntasks": (4, ["1", "2", "4"]),
    "ntasks-per-node": (3, ["1", "2"]),
    "cpus-per-task": (2, ["2", "4"]),
    "exclusive": (1, [""]),
}
STEP: Pool = {
    "nodes": (6, ["1", "1", "2", "3"]),
    "ntasks": (10, ["1", "1", "2", "3", "4", "6", "8"]),
    "ntasks-per-node": (3, ["1", "2", "4"]),
    "cpus-per-task": (5, ["1", "2", "4"]),
    "exact": (2, [""]),
    "exclusive": (1, [""]),
    "overlap": (1, [""]),
    "overcommit": (1, [""]),
    "distribution": (3, ["block", "cyclic", "plane=2", "block,pack", "block,nopack"]),
    "nodelist": (1, ["$FIRST", "$LAST"]),
    "exclude": (1, ["$FIRST"]),
    "relative": (1, ["0", "1"]),
    "preserve-env": (1, [""]),
    "mem": (1, ["100M", "0", "4G"]),
}
STEP_GPUS: Pool = {
    "gres": (4, ["gpu:1", "gpu:2", "none"]),
    "gpus": (2, ["1", "2"]),
    "gpus-per-node": (1, ["1", "2"]),
    "gpus-per-task": (3, ["1", "2"]),
    "gpu-bind": (
        3,
        ["none", "closest", "single:1", "per_task:1", "map_gpu:1,0", "mask_gpu:0x2,0x3"],
    ),
}
ENVIRONMENT: Pool = {
    "export": (3, ["ALL", "NONE", "FOO", "ALL,FOO=given", "BAR=1", "FOO,BAR=2"]),
    "propagate": (2, ["NONE", "ALL", "STACK", "NOFILE,CORE"]),
}
SETUP = [
    "export FOO=shell", "ulimit -Ss 4096", "ulimit -Sn 700", "export HOSTNAME=login01",
    "export TMPDIR=/var/tmp", "export TMPDIR=/proc/missing", "umask 027",
    "export SLURM_NTASKS=2", "export SLURM_NPROCS=3", "export SBATCH_JOB_NAME=from-variable",
]  # fmt: skip
SUBMISSION: Pool = {
    "time": (4, ["5", "1:30", "0:10:0", "1-0", "0-1:30", "2-0", "90:", "1.5", "5m"]),
    "job-name": (2, ["plain", "two words", "a.b"]),
    "partition": (3, ["short", "normal,short", "normal,nosuch", "nosuch"]),
    "output": (3, ["o-%j.txt", "%x.out", "%A_%a.log", "%N-%u.out", "o%%.txt", "%4t.%n"]),
    "error": (1, ["e-%j.txt", "%x.err"]),
    "array": (3, ["0-2", "1,3", "1-5:2", "2-4%1", "3", "3-1"]),
    "mem": (2, ["1024K", "1g", "1T", "1.5G", "100MB", "x"]),
    "deadline": (1, ["now+2hours", "now+10minutes", "now-1hour"]),
    "time-min": (1, ["2", "30"]),
    "tmp": (1, ["10", "1000T"]),
}
DIRECTIVES = [
    "#SBATCH--cpus-per-task=2", "#SBATCH -J a#b", "#SBATCH -n 2 # comment", "#SLURM -n 3",
    " #SBATCH -n 3", "##SBATCH -n 3", "#SBATCH --job-name='x y'", "#SBATCH -c 2 -n 2",
    "#PBS -N pbs", "#PBS -l nodes=2:ppn=2", "#PBS -l walltime=00:05:00", "#BSUB -J lsf",
    "#BSUB -n 2", "#SBATCH --ignore-pbs", "#SBATCH stray",
]  # fmt: skip
LIMITS = ["MaxJobs=0", "MaxJobs=1", "MaxSubmitJobs=0", "MaxSubmitJobs=2", "MaxWall=10"]


def spell(rng: random.Random, name: str, value: str) -> Option:
    """One of the ways in which users write an option."""
    forms: list[Option] = (
        [(f"--{name}={value}",), (f"--{name}", value)] if value else [(f"--{name}",)]
    )
    if name in ("propagate", "exclusive"):  # an optional argument needs the equals sign
        return forms[0]
    if name in LETTERS:
        letter = "-" + LETTERS[name]
        forms += [(letter + value,), (letter, value) if value else (letter,)] * 2
    if name in ALIASES and rng.random() < 0.1:
        return (f"--{ALIASES[name]}={value}",)
    return rng.choice(forms)


def pick(rng: random.Random, pool: Pool, counts: list[int]) -> Options:
    """Different options from the pool. Their number is drawn from `counts`."""
    left = dict(pool)
    chosen = []
    for _ in range(min(rng.choice(counts), len(pool))):
        [name] = rng.choices(list(left), [weight for weight, _ in left.values()])
        chosen.append(spell(rng, name, rng.choice(left.pop(name)[1])))
    return tuple(chosen)


def _layout(rng: random.Random) -> Case:
    tool = rng.choice(["sbatch", "salloc", "salloc", "srun"])
    options = pick(rng, JOB, [1, 2, 2, 3, 3, 4])
    if tool == "srun":
        return Case(tool, options)
    return Case(tool, options, steps=((), pick(rng, STEP, [1, 2]), pick(rng, STEP, [2, 3])))


def _gpus(rng: random.Random) -> Case:
    tool = rng.choice(["sbatch", "salloc", "srun"])
    options = pick(rng, SMALL_JOB, [0, 1, 2, 2]) + pick(rng, JOB_GPUS, [1, 1, 1, 2])
    options += pick(rng, PER_GPU, [0, 0, 1])
    if tool == "srun":
        return Case(tool, options + pick(rng, {"gpu-bind": STEP_GPUS["gpu-bind"]}, [0, 0, 1]))
    sizes = {name: SMALL_JOB[name] for name in ("nodes", "ntasks")}
    steps = [pick(rng, sizes, [0, 1, 2]) + pick(rng, STEP_GPUS, [0, 1, 1]) for _ in range(2)]
    return Case(tool, options, steps=((), *steps))


def _environment(rng: random.Random) -> Case:
    tool = rng.choice(["sbatch", "sbatch", "srun"])
    steps = (pick(rng, ENVIRONMENT, [0, 1]),) if tool == "sbatch" else ()
    setup = tuple(rng.sample(SETUP, rng.choice([1, 2, 3])))
    return Case(
        tool,
        pick(rng, ENVIRONMENT, [0, 1, 2]),
        steps=steps,
        setup=setup,
        exit_code=rng.choice([0, 3]),
    )


def _submission(rng: random.Random) -> Case:
    directives = tuple(rng.sample(DIRECTIVES, rng.choice([0, 0, 1, 2])))
    return Case(
        "sbatch", pick(rng, SUBMISSION, [1, 2, 3]), directives, exit_code=rng.choice([0, 0, 2])
    )


def _dependency(rng: random.Random) -> Case:
    array = rng.random() < 0.5
    code = "$((SLURM_ARRAY_TASK_ID - 1))" if array else rng.choice("01")
    parent = f"P=$(sbatch --parsable -o /dev/null {'-a 1-2 ' * array}--wrap 'exit {code}')"
    kind = rng.choice(["after", "afterok", "afterok", "afternotok", "afterany"])
    task = rng.choice(["", "_1", "_2"]) if array else ""
    options: Options = (spell(rng, "dependency", f"{kind}:${{P}}{task}"),)
    return Case(
        "sbatch",
        options + pick(rng, {"kill-on-invalid-dep": (1, ["yes", "no"])}, [0, 1]),
        setup=(parent,),
    )


def _account(rng: random.Random) -> Case:
    options = pick(rng, {"time": (1, ["5", "20"]), "array": (1, ["0-2"])}, [0, 1])
    return Case("sbatch", options, setup=(f"limit {rng.choice(LIMITS)}",))


def generate(seed: int) -> Case:
    rng = random.Random(seed)
    if seed >= FIRST_MIXED_SEED and seed % 10 == 0:
        return heterogeneous.generate(rng)
    if seed >= FIRST_MIXED_SEED and seed % 20 == 5:
        return hooks.generate(rng)
    families = [_layout, _gpus, _environment, _submission, _dependency, _account]
    case = rng.choices(families, [50, 25, 9, 12, 3, 1])[0](rng)
    if case.tool == "sbatch" and not case.directives and not case.setup and rng.random() < 0.3:
        lines = tuple(
            " ".join(["#SBATCH", *(f"'{w}'" if " " in w else w for w in one)])
            for one in case.options
        )
        return dataclasses.replace(case, options=(), directives=lines)
    return case
