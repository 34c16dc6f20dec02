"""Compares what the jobs wrote, and their final states, with what was submitted. Pure."""

import collections

from load import Job


def not_run_once(jobs: list[Job], ledger: list[str]) -> list[str]:
    """Returns the lines that are missing or repeated."""
    counts = collections.Counter(ledger)
    return [
        f"job {job.id} wrote {line} {counts[line]} times"
        for job in jobs
        for line in job.lines
        if counts[line] != 1
    ]


def not_completed(jobs: list[Job], states: dict[str, str]) -> list[str]:
    """Returns the jobs with another state than COMPLETED."""
    return [
        f"job {job.id} ({job.lines[0]}) is {states.get(job.id, 'unknown')}"
        for job in jobs
        if states.get(job.id) != "COMPLETED"
    ]


def too_early(jobs: list[Job], ledger: list[str]) -> list[str]:
    """Returns the jobs that ran before a job that they depend on."""
    position = {line: index for index, line in enumerate(ledger)}
    return [
        f"job {job.id} ran before {line}"
        for job in jobs
        for line in job.after
        if position.get(job.lines[0], len(ledger)) < position.get(line, len(ledger))
    ]
