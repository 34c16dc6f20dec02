"""Finds and kills the processes that this one has started, directly or not."""

import contextlib
import ctypes
import os
import signal
from pathlib import Path

_PR_SET_CHILD_SUBREAPER = 36


def adopt_orphans() -> None:
    """Keeps instances and jobs among this process's descendants when their parents exit."""
    ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def descendants(pid: int) -> list[int]:
    """Parents come before their children."""
    found = [pid]
    for parent in found:
        with contextlib.suppress(OSError):  # the process has ended
            for path in list(Path(f"/proc/{parent}/task").iterdir()):
                with contextlib.suppress(OSError):
                    found += map(int, (path / "children").read_text().split())
    return found[1:]


def _send(pids: list[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def power_off(pid: int) -> None:
    """Kills a descendant with its own descendants, none of which can react to the others' end."""
    if pid not in descendants(os.getpid()):
        raise AssertionError(f"process {pid} was not started here")
    frozen: list[int] = []
    while running := [one for one in (pid, *descendants(pid)) if one not in frozen]:
        _send(running, signal.SIGSTOP)
        frozen += running
    _send(frozen, signal.SIGKILL)


def kill_descendants() -> None:
    while pids := descendants(os.getpid()):
        _send(pids, signal.SIGKILL)
        with contextlib.suppress(ChildProcessError):
            os.wait()
