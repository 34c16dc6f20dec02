"""Kills the jobs whose results nobody could fetch after Ctrl-C, and reports what was done."""

from __future__ import annotations

import itertools
import sys
from collections.abc import Iterable

from xce._connection import Connection
from xce._errors import Error, log
from xce._login import user_name

# The longest single wait of the main thread. A signal does not end a wait if it arrives just before
# it, or in another thread, and Python runs the handler only after the wait.
WAIT_SLICE_S = 0.25
_PATIENCE_S = 1.0
_MAX_NAMED_RANGES = 10


def name_jobs(ids: Iterable[int]) -> str:
    """Returns a text such as "job 7" or "4 jobs (7-9, 12)"."""
    ordered = sorted(set(ids))
    if len(ordered) == 1:
        return f"job {ordered[0]}"
    ranges = []
    for _, pairs in itertools.groupby(enumerate(ordered), lambda pair: pair[1] - pair[0]):
        first, *others = (job_id for _, job_id in pairs)
        ranges.append(f"{first}-{others[-1]}" if others else str(first))
    more = ", ..." * (len(ranges) > _MAX_NAMED_RANGES)
    return f"{len(ordered)} jobs ({', '.join(ranges[:_MAX_NAMED_RANGES])}{more})"


def ended_program() -> bool:
    """Whether the interpreter is exiting because of a KeyboardInterrupt that nothing caught."""
    at_prompt = hasattr(sys, "ps1")  # where it may have ended an earlier statement
    return not at_prompt and isinstance(getattr(sys, "last_value", None), KeyboardInterrupt)


def withdraw(connection: Connection, submit_key: str) -> None:
    """Kills what an interrupted submission has created under this prefix of submit keys."""
    try:
        rows = connection.rows("joblist", _PATIENCE_S, user=user_name(), states=["active"])
        ours = (row for row in rows if (row["submit_key"] or "").startswith(submit_key))
        if ids := sorted({row["array_id"] or row["id"] for row in ours}):
            connection.kill(ids, _PATIENCE_S, whole_array=True)
    except (Error, KeyError, OSError) as error:
        log.warning("xce: an interrupted submission may have left a job; see `xce jobs`: %s", error)
