"""Marks the cases of a Python test that belong to a later tier than the rest of their file."""

from __future__ import annotations

from collections.abc import Callable


def nightly_case(*, selected: bool) -> Callable[[object], object]:
    """Defines a case only in the nightly run that provides its programs. Others do not count it."""
    return lambda case: case if selected else None
