"""Waits for a condition, in all tests that are written in Python."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import TypeVar

T = TypeVar("T")
_MAX_PAUSE_S = 0.25


@dataclass(frozen=True)
class Waiter:
    """A function with a test suite's time limit, and the error that it raises after that time."""

    timeout_s: float
    error: Callable[[str], Exception] = AssertionError
    min_pause_s: float = 0.02

    def __call__(self, what: str, ready: Callable[[], T], timeout_s: float | None = None) -> T:
        """Returns the first true result of `ready`. A costly `ready` is called less often."""
        limit_s = self.timeout_s if timeout_s is None else timeout_s
        deadline = time.monotonic() + limit_s
        while True:
            before = time.monotonic()
            if result := ready():
                return result
            now = time.monotonic()
            if now > deadline:
                raise self.error(f"not within {limit_s} s: {what}")
            time.sleep(max(min(4 * (now - before), _MAX_PAUSE_S), self.min_pause_s))
