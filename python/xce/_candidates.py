"""Chooses among the stored batches of identical calls. Pure.

The batches can differ in their settings, and in the environment variables that the program had
set. Most such variables, like a run's ID, have no bearing on the result. But if one run makes the
same call with two values of a variable, that variable is a parameter of the call, and must match.
"""

from __future__ import annotations

import collections
from collections.abc import Iterable, Mapping
from typing import Any

Variables = Mapping[str, str]


class Parameters:
    """Finds the variables that have had several values."""

    def __init__(self) -> None:
        self.names: set[str] = set()
        self._first: dict[str, str] = {}

    def see(self, variables: Variables) -> None:
        self.names.update(k for k, v in variables.items() if self._first.setdefault(k, v) != v)


def agree(first: Variables, second: Variables, names: Iterable[str]) -> bool:
    return all(first.get(name) == second.get(name) for name in names)


class Candidates:
    """`batches` are names and manifests, oldest first."""

    def __init__(self, batches: Iterable[tuple[str, Mapping[str, Any]]]) -> None:
        self._parameters: set[str] = set()
        # By variables: the names and settings of the batches that no call has taken.
        self._groups: dict[frozenset[tuple[str, str]], dict[str, object]]
        self._groups = collections.defaultdict(dict)
        for name, manifest in batches:
            self._parameters.update(manifest.get("parameters", ()))
            variables = frozenset(manifest.get("variables", {}).items())
            self._groups[variables][name] = manifest.get("settings")

    def take(self, notes: Mapping[str, Any], exactly: bool) -> str | None:
        """Removes the best batch for a call with this manifest, and returns its name.

        With `exactly`, all variables must match.
        """
        variables = notes.get("variables", {})
        key: frozenset[tuple[str, str]] | None = frozenset(variables.items())
        if key not in self._groups:
            if exactly:
                return None
            names = self._parameters.union(notes.get("parameters", ()))
            key = next((k for k in self._groups if agree(dict(k), variables, names)), None)
        if key is None:
            return None
        group = self._groups[key]
        same = (name for name, settings in group.items() if settings == notes["settings"])
        name = next(same, next(iter(group)))
        del group[name]
        if not group:
            del self._groups[key]
        return name
