"""Reads a case's options, and Slurm's notation for counts per host."""

import itertools
import re
import shlex

from case import Case, Options
from generate import LETTERS

Named = dict[str, str]  # options by their long names

NAMES = {letter: name for name, letter in LETTERS.items()} | {
    "tasks": "ntasks-per-node",
    "tasks-per-node": "ntasks-per-node",
    "cpus-per-t": "cpus-per-task",
}
GPU_OPTIONS = {"gres", "gpus", "gpus-per-node", "gpus-per-task"}


def by_name(options: Options) -> Named:
    found = {}
    for first, *rest in options:
        name, _, value = (
            first[2:].partition("=") if first[1:2] == "-" else (first[1:2], "", first[2:])
        )
        found[NAMES.get(name, name)] = value or "".join(rest[:1])
    return found


def of_job(case: Case) -> Named:
    lines = (shlex.split(line)[1:] for line in case.directives if line.startswith("#SBATCH "))
    return by_name((*(tuple(words) for words in lines), *case.options))


def number(options: Named, name: str) -> int:
    return int(options.get(name, 0))


def gpus_per_host(options: Named) -> int:
    if "gres" not in options:
        return number(options, "gpus-per-node")
    return 0 if options["gres"] == "none" else int(options["gres"].partition(":")[2] or 1)


def megabytes(text: str) -> int:
    return int(text.rstrip("MGgb")) * (1024 if "g" in text.lower() else 1)


def hosts(text: str) -> list[int]:
    """The numbers of the hosts in a generated list, whose ranges have two hosts."""
    return [int(digit) for digit in re.findall(r"\d", text)]


def counts(text: str) -> list[int]:
    """Expands "2(x3),1"."""
    parts = re.findall(r"(\d+)(?:\(x(\d+)\))?", text)
    return [int(count) for count, times in parts for _ in range(int(times or 1))]


def fold(values: list[int]) -> str:
    runs = ((value, len(list(run))) for value, run in itertools.groupby(values))
    return ",".join(f"{value}(x{times})" if times > 1 else str(value) for value, times in runs)
