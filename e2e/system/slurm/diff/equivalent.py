"""Documented differences in which XCE treats a case exactly as Slurm treats another one."""

import dataclasses
import shlex

import options
from case import Case
from observe import Answer

SPELLINGS = {("mem", "1.5G"): "1536M", ("time", "5m"): "5", ("partition", "normal,short"): "normal"}
# The generated times and deadlines, in minutes. The time until a deadline is rounded down.
MINUTES = {
    "5": 5, "5m": 5, "1:30": 2, "0:10:0": 10, "1-0": 1440, "0-1:30": 90, "2-0": 2880, "90:": 90,
    "now+2hours": 119, "now+10minutes": 9,
}  # fmt: skip


def _with(case: Case, changes: options.Named) -> Case:
    """Replaces options. An empty value removes one."""

    def stays(words: tuple[str, ...]) -> bool:
        return not words or not options.by_name((words,)).keys() & changes

    added = ((f"--{name}={value}",) for name, value in changes.items() if value)
    return dataclasses.replace(
        case,
        options=(*filter(stays, case.options), *added),
        directives=tuple(line for line in case.directives if stays(tuple(shlex.split(line)[1:]))),
    )


def _with_time_left(case: Case, slurm: Answer) -> Case:
    job, states = options.of_job(case), slurm.get("states", "")
    if "time" not in job and "limit MaxWall=10" in case.setup:
        return _with(case, {"time": "10"})
    missed = "time" not in job and states.startswith("DEADLINE")
    if not missed and not ("time-min" in job and "job.tasks" in slurm):
        return case
    asked = 5 if "#PBS -l walltime=00:05:00" in case.directives else 60
    minutes = min(
        MINUTES.get(job.get("time", ""), asked),
        MINUTES.get(job.get("deadline", ""), 1440),
        10 if job.get("partition") == "short" else 1440,
    )
    return _with(case, {"time": str(minutes), "time-min": "", "deadline": ""})


def rewrite(case: Case, slurm: Answer) -> tuple[str, Case] | None:
    """The name of a difference, and the case to ask Slurm instead."""
    given = options.of_job(case).items()
    spelled = {name: new for (name, old), new in SPELLINGS.items() if (name, old) in given}
    if spelled and slurm["result"] == "refused":
        return "more jobs are accepted", _with(case, spelled)
    setup = tuple(line for line in case.setup if not line.startswith("export SLURM_N"))
    if case.tool == "sbatch" and setup != case.setup:
        return "a job does not inherit the sizes of another", dataclasses.replace(case, setup=setup)
    if (limited := _with_time_left(case, slurm)) != case:
        return "a job gets the time that is left", limited
    return None
