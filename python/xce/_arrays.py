"""Reads the tasks of an array, including those that were archived."""

from __future__ import annotations

from typing import Any

from xce._connection import Connection
from xce._job_info import ENDED, JobInfo, job_info

_UNSUCCESSFUL = [state for state in ENDED if state != "COMPLETED"]


def first_task(
    connection: Connection, array_id: int, patience_s: float, **query: Any
) -> JobInfo | None:
    """Returns the first task that matches, or with `descending` the last waiting group of tasks."""
    rows = connection.rows("joblist", patience_s, array_id=array_id, limit=1, **query)
    return next(map(job_info, rows), None)


def deciding_task(connection: Connection, array_id: int, patience_s: float) -> JobInfo | None:
    """Returns the last unfinished task, or else the first unsuccessful one, or else the first."""
    return (
        first_task(connection, array_id, patience_s, states=["active"], descending=True)
        or first_task(connection, array_id, patience_s, states=_UNSUCCESSFUL)
        or first_task(connection, array_id, patience_s)
    )
