"""Chooses among the stored batches of identical calls. Pure.

The batches can differ in their settings. Those of releases 0.6 and 0.7 can also differ in the
`variables` of their manifests: the environment variables that the program had set, and that the
call does not mention.
"""

from __future__ import annotations

import collections
from collections.abc import Iterable, Mapping
from typing import Any


class Candidates:
    """`batches` are names and manifests, oldest first."""

    def __init__(self, batches: Iterable[tuple[str, Mapping[str, Any]]]) -> None:
        # By variables: the names and settings of the batches that no call has taken.
        self._groups: dict[frozenset[tuple[str, str]], dict[str, object]]
        self._groups = collections.defaultdict(dict)
        for name, manifest in batches:
            variables = frozenset(manifest.get("variables", {}).items())
            self._groups[variables][name] = manifest.get("settings")

    def take(self, variables: Mapping[str, str], settings: str) -> str | None:
        """Removes a batch with exactly these variables, and returns its name.

        It prefers one with these settings.
        """
        group = self._groups.get(frozenset(variables.items()))
        if not group:
            return None
        name = next((name for name in group if group[name] == settings), next(iter(group)))
        del group[name]
        return name
