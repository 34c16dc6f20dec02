"""Requeues jobs with those that depend on them, at most once."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from xce._connection import Connection
from xce._errors import Error, log

_MAX_PLANS = 5


def tag_filter(tags: Mapping[str, str | None]) -> list[str]:
    """None stands for any value."""
    return [key if value is None else f"{key}={value}" for key, value in tags.items()]


def requeue(connection: Connection, patience_s: float, request: dict[str, Any]) -> int:
    """Returns the number of requeued jobs. Raises Error if all are refused."""
    plans = 0
    while True:
        plans += 1
        plan = connection.call("jobchange_dryrun", patience_s, **request)
        refusals = [each for each in plan["effects"] if each["effect"] == "refused"]
        if refusals and len(refusals) == len(plan["effects"]):
            raise Error(refusals[0]["message"], "EINVAL", reason_code=refusals[0]["message_code"])
        try:
            # The precondition makes the call harmless to repeat.
            answer = connection.call(
                "jobchange", patience_s, precondition=plan["digest"], **request
            )
        except Error as error:
            is_outdated = error.reason_code == "precondition_failed" and not error.outcome_unknown
            if is_outdated and plans < _MAX_PLANS:
                continue
            raise
        for notice in answer.get("notices") or []:
            log.warning("xce: %s", notice)
        return int(answer["changed"])
