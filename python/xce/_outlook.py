"""A typed view of the answer to why a job waits."""

from __future__ import annotations

import dataclasses
import datetime
from collections.abc import Mapping
from typing import Any

from xce._job_info import State, parse_time


@dataclasses.dataclass(frozen=True)
class Obstacle:
    """One rule that keeps a job waiting."""

    why: str
    reason: str
    reason_code: str | None
    reason_arguments: Mapping[str, str]


@dataclasses.dataclass(frozen=True)
class Suggestion:
    """A change of one option of `xce submit`, with which the job would start sooner."""

    option: str
    value: str
    estimated_start_time: datetime.datetime | None


@dataclasses.dataclass(frozen=True)
class Outlook:
    """What `xce why` shows. docs/reference/json.md describes the fields."""

    job_id: int | None
    state: State
    queue: str
    position: int | None
    estimated_start_time: datetime.datetime | None
    hosts: tuple[str, ...]
    obstacles: tuple[Obstacle, ...]
    suggestions: tuple[Suggestion, ...]
    all_changes_tried: bool


def outlook(answer: Mapping[str, Any]) -> Outlook:
    """Converts a JSON object."""
    return Outlook(
        job_id=answer["job_id"],
        state=answer["state"],
        queue=answer["queue"],
        position=answer["position"],
        estimated_start_time=parse_time(answer["estimated_start_time"]),
        hosts=tuple(answer["hosts"]),
        obstacles=tuple(
            Obstacle(one["why"], one["reason"], one["reason_code"], one["reason_arguments"])
            for one in answer["obstacles"]
        ),
        suggestions=tuple(
            Suggestion(one["option"], one["value"], parse_time(one["estimated_start_time"]))
            for one in answer["suggestions"]
        ),
        all_changes_tried=answer["all_changes_tried"],
    )
