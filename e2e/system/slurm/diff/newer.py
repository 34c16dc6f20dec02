"""Where Slurm 24.11's answer replaces 22.05's (docs/slurm/differences.md). No I/O.

This is about XCE's default release, 22.05. There it follows 24.11 unless that changes what a
command did in an XCE release.
"""

from collections.abc import Iterator

import options
from case import Case
from observe import Answer

import model

CPUS = "job.SLURM_JOB_CPUS_PER_NODE"
ADDS = "24.11: srun's options set variables"
RUNS = "24.11: runs what 22.05 refuses"
AGREES = "24.11: the releases differ, and XCE has the newer value"


def _ran(answer: Answer, part: str) -> bool:
    return f"{part or 'job'}.tasks" in answer


def only_newer_runs(old: Answer, new: Answer, part: str) -> bool:
    """A step does not count if the releases gave its job different CPUs."""
    if not _ran(old, "job"):
        return _ran(new, "job")
    return _ran(new, part) and not _ran(old, part) and old[CPUS] == new.get(CPUS)


def _counts_again(case: Case, old: Answer, part: str) -> bool:
    """Whether 22.05 refused a step for which 24.11 multiplies --nodes by --ntasks-per-node."""
    if old.get(f"{part}.result") != "refused":
        return False
    step = options.by_name(case.steps[int(part[4:])])
    per_node = "ntasks-per-node" in step or "job.SLURM_NTASKS_PER_NODE" in old
    return per_node and "nodes" in step and "ntasks" not in step


def _added_variables(case: Case) -> Answer:
    if case.tool == "srun":
        added = model.added_variables(options.of_job(case), True)
        return {f"job.{name}": value for name, value in added.items()}
    return {
        f"step{i}.{name}": value
        for i, step in enumerate(case.steps)
        for name, value in model.added_variables(options.by_name(step), False).items()
    }


def changes(case: Case, old: Answer, new: Answer) -> Iterator[tuple[str, str, str]]:
    """Yields a rule's name, a key, and the value that replaces the one in `old`."""
    predicted = model.predict(case) if model.covers(case) else old
    added = _added_variables(case)
    for key in old | new | predicted:
        part, value = key.rpartition(".")[0], new.get(key, "")
        sizes = f"{part}.SLURM_STEP_TASKS_PER_NODE"
        if key.endswith(".SLURM_GPUS_PER_TASK") and only_newer_runs(old, new, part):
            yield RUNS, key, predicted.get(key, "")  # 24.11 has dropped this variable
        elif only_newer_runs(old, new, part):
            yield RUNS, key, value
        elif old.get(CPUS) != new.get(CPUS) and _counts_again(case, old, part):
            yield RUNS, key, predicted.get(key, "")  # 24.11's step was in a job of another size
        elif key in added and _ran(old, part) and old[sizes] != new.get(sizes):
            yield ADDS, key, predicted.get(key, "")  # 24.11 ran other tasks, or none
        elif key in added and _ran(old, part) and value == added[key]:
            yield ADDS, key, value
        elif value == predicted.get(key, "") and _ran(new, part) == _ran(predicted, part):
            yield AGREES, key, value
