"""A typed view of a service."""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping
from typing import Any


@dataclasses.dataclass(frozen=True)
class Replica:
    """One job of a service."""

    job_id: int
    revision: int
    phase: str
    host: str


@dataclasses.dataclass(frozen=True)
class Service:
    """What `xce serve show` shows. docs/reference/json.md describes the fields."""

    name: str
    user: str
    label: str
    revision: int
    wanted: int
    allowed_users: tuple[str, ...]
    reason: str
    replicas: tuple[Replica, ...]

    @property
    def host_name(self) -> str:
        """The Host header with which any API server passes a request to the service."""
        return f"{self.label}.localhost"

    @property
    def ready(self) -> bool:
        """Whether the wanted number of replicas are ready, with the newest revision."""
        newest = [each for each in self.replicas if each.revision == self.revision]
        return sum(each.phase == "ready" for each in newest) >= self.wanted


def service(answer: Mapping[str, Any]) -> Service:
    """Converts a JSON object."""
    return Service(
        name=answer["name"],
        user=answer["user"],
        label=answer["label"],
        revision=answer["revision"],
        wanted=answer["wanted"],
        allowed_users=tuple(answer["allowed_users"]),
        reason=answer["reason"] or "",
        replicas=tuple(
            Replica(each["job_id"], each["revision"], each["phase"], each["host"] or "")
            for each in answer["replicas"]
        ),
    )
