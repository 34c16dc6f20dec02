"""Runs commands side by side, with their output in files, until they end or their time is up."""

import contextlib
import os
import shlex
import signal
import subprocess
import time
from pathlib import Path

_NOT_STARTED = 127
_POLL_S = 0.05
_KILL_WAIT_S = 1


def _signal_group(process: subprocess.Popen[bytes], number: int) -> bool:
    """Returns whether the command's process group still has members."""
    process.poll()
    try:
        os.killpg(process.pid, number)
    except (ProcessLookupError, PermissionError):
        return False
    return True


def _stop(processes: list[subprocess.Popen[bytes]], grace_s: float) -> None:
    """Ends each command and what it has started, gently at first.

    The whole group gets the grace period. If Bazel's client is killed, its server keeps running
    the command and blocks the next one.
    """
    for number, wait_s in ((signal.SIGTERM, grace_s), (signal.SIGKILL, _KILL_WAIT_S)):
        deadline = time.monotonic() + wait_s
        processes = [process for process in processes if _signal_group(process, number)]
        while processes and time.monotonic() < deadline:
            time.sleep(_POLL_S)
            processes = [process for process in processes if _signal_group(process, 0)]


def run_all(lines: dict[Path, str], limit_s: float, grace_s: float) -> dict[Path, int | None]:
    """Runs the command line of each log file. Returns its exit code, or None if it was stopped."""
    deadline = time.monotonic() + limit_s
    codes: dict[Path, int | None] = dict.fromkeys(lines)
    running: dict[Path, subprocess.Popen[bytes]] = {}
    try:
        for path, line in lines.items():
            with path.open("wb") as log:
                try:
                    running[path] = subprocess.Popen(
                        shlex.split(line),
                        stdin=subprocess.DEVNULL,
                        stdout=log,
                        stderr=log,
                        start_new_session=True,
                    )
                except OSError as error:
                    log.write(f"{error}\n".encode())
                    codes[path] = _NOT_STARTED
        for path, process in running.items():
            with contextlib.suppress(subprocess.TimeoutExpired):
                codes[path] = process.wait(max(0, deadline - time.monotonic()))
    finally:
        _stop([process for path, process in running.items() if codes[path] is None], grace_s)
    return codes
