"""Conditions and events on which the main thread can wait while the user presses Ctrl-C.

The standard Condition takes and releases its lock in Python code. A KeyboardInterrupt at the wrong
moment leaves it locked, which blocks the other threads, or turns into a RuntimeError.
"""

from __future__ import annotations

import operator
import threading
from collections.abc import Callable
from typing import Any, TypeVar

T = TypeVar("T")


class Condition(threading.Condition):
    # `with` then calls the lock's own methods, which no signal handler interrupts.
    __enter__: Any = property(operator.attrgetter("_lock.__enter__"))
    __exit__: Any = property(operator.attrgetter("_lock.__exit__"))

    def wait(self, timeout: float | None = None) -> bool:
        try:
            return super().wait(timeout)
        except BaseException:
            if not self._is_owned():  # type: ignore[attr-defined]
                self.acquire()
            raise

    def guard(self, wait: Callable[[float | None], T], timeout: float | None) -> T:
        """Calls a function that takes the lock in a `with` statement, and never leaves it locked.

        Python 3.14 can handle a signal between `__enter__` and the statement's body.
        """
        was_owned = self._is_owned()  # type: ignore[attr-defined]
        try:
            return wait(timeout)
        except BaseException:
            if not was_owned and self._is_owned():  # type: ignore[attr-defined]
                self.release()
            raise
        finally:
            del wait  # an exception's traceback would keep its object alive


class Event(threading.Event):
    def __init__(self) -> None:
        super().__init__()
        self._cond = Condition()

    def wait(self, timeout: float | None = None) -> bool:
        return self._cond.guard(super().wait, timeout)
