"""A typed view of a job's JSON object."""

from __future__ import annotations

import dataclasses
import datetime
import math
from collections.abc import Mapping
from typing import Any, Literal

State = Literal[
    "PENDING",
    "HELD",
    "STARTING",
    "RUNNING",
    "SUSPENDED",
    "COMPLETED",
    "FAILED",
    "KILLED",
    "TIMEOUT",
    "LOST",
]
RUNNING = ("STARTING", "RUNNING", "SUSPENDED")
ENDED = ("COMPLETED", "FAILED", "KILLED", "TIMEOUT", "LOST")


@dataclasses.dataclass(frozen=True)
class JobInfo:
    """A job at one moment. docs/reference/json.md describes the fields."""

    id: int
    name: str
    state: State
    user: str
    queue: str
    reason: str
    why: str
    exit_code: int | None
    exit_signal: int | None
    array_id: int | None
    array_index: int | None
    tasks: int  # in lists, waiting array tasks with consecutive IDs share one entry
    attempt: int
    cpus: int  # with parts, this and memory_mb are the most that a host of any part has
    memory_mb: int
    hosts: tuple[str, ...]
    submit_time: datetime.datetime | None
    start_time: datetime.datetime | None
    end_time: datetime.datetime | None
    fields: Mapping[str, Any] = dataclasses.field(repr=False, compare=False)  # the whole object

    @property
    def reason_code(self) -> str | None:
        """The stable code of `reason`, if it has one."""
        return self.fields.get("reason_code")

    @property
    def reason_arguments(self) -> dict[str, str]:
        return dict(self.fields.get("reason_arguments") or {})

    @property
    def parts(self) -> list[dict[str, Any]]:
        """The job's groups of hosts with different resources. Most jobs have none."""
        return [dict(part) for part in self.fields.get("parts") or ()]

    @property
    def tags(self) -> dict[str, str]:
        return dict(self.fields.get("tags") or {})

    @property
    def ended(self) -> bool:
        return self.state in ENDED

    def describe(self) -> str:
        """Returns a sentence about how the job ended."""
        code = f" with exit code {self.exit_code}" if self.exit_code else ""
        reason = f": {self.reason}" if self.reason else ""
        return f"job {self.id} has ended as {self.state}{code}{reason}"


def job_info(row: Mapping[str, Any]) -> JobInfo:
    """Converts a JSON object. Only `id` and `state` are required."""
    sizes = [_largest_host(part) for part in row.get("parts") or ()]
    return JobInfo(
        id=row["id"],
        name=row.get("name", ""),
        state=row["state"],
        user=row.get("user", ""),
        queue=row.get("queue", ""),
        reason=row.get("reason") or "",
        why=row.get("why") or "",
        exit_code=row.get("exit_code"),
        exit_signal=row.get("exit_signal"),
        array_id=row.get("array_id"),
        array_index=row.get("array_index"),
        tasks=row.get("tasks") or 1,
        attempt=row.get("attempt", 0),
        cpus=max((cpus for cpus, _ in sizes), default=row.get("cpus", 0)),
        memory_mb=max((memory for _, memory in sizes), default=row.get("memory_mb", 0)),
        hosts=tuple(row.get("hosts") or ()),
        submit_time=parse_time(row.get("submit_time")),
        start_time=parse_time(row.get("start_time")),
        end_time=parse_time(row.get("end_time")),
        fields=row,
    )


def _largest_host(part: Mapping[str, Any]) -> tuple[int, int]:
    """Returns the CPUs and the memory of a part's first host, which has the most tasks."""
    tasks = math.ceil((part.get("ntasks") or 1) / (part.get("nodes") or 1))
    cpus = max(tasks * (part.get("cpus") or 1), part.get("min_cpus") or 0)
    return cpus, cpus * (part.get("memory_per_cpu_mb") or 0) or part.get("memory_mb") or 0


def parse_time(text: str | None) -> datetime.datetime | None:
    """Converts a time in JSON."""
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00")) if text else None
