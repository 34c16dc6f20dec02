"""What an executor does differently because of the cluster's base release."""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping
from typing import Any


@dataclasses.dataclass(frozen=True)
class Meanings:
    """Resolved once, when the executor is created."""

    takes_snapshots: bool  # by default
    stops_on_interrupt: bool  # Ctrl-C kills its jobs, or leaves those with a key
    every_variable_counts: bool  # toward a key, if the program has set it

    @staticmethod
    def of(status: Mapping[str, Any]) -> Meanings:
        """`status` is the cluster's. An older libxce reports only its version."""
        base = status.get("base_release") or status.get("version")
        compatibility = status.get("compatibility") or status.get("version")
        return Meanings(base != "0.4", base not in ("0.4", "0.5"), compatibility == "0.5")
