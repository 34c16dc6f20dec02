"""Waits for conditions, and cleans up the processes that a run has started."""

import contextlib
import ctypes
import os
import signal
import time
from collections.abc import Callable
from pathlib import Path

TIMEOUT_S = 90
_POLL_S = 0.25
_PR_SET_CHILD_SUBREAPER = 36


class Failure(Exception):
    """A request failed, or the cluster did not reach a state in time."""


def wait_until(what: str, condition: Callable[[], object]) -> None:
    """Polls the condition. Raises Failure after TIMEOUT_S."""
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"timed out waiting until {what}")
        time.sleep(_POLL_S)


def adopt_orphans() -> None:
    """Makes shepherds and jobs children of this process when their parents exit."""
    ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def _children() -> list[int]:
    found: list[int] = []
    for path in Path("/proc/self/task").glob("*/children"):
        with contextlib.suppress(OSError):  # the thread has ended
            found += map(int, path.read_text().split())
    return found


def kill_descendants() -> None:
    """Kills the children of this process, and then those that it adopts as a result."""
    while children := _children():
        for pid in children:
            with contextlib.suppress(ProcessLookupError, ChildProcessError):
                os.kill(pid, signal.SIGKILL)
                os.waitpid(pid, 0)
