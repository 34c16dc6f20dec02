"""Runs commands side by side, with their output in files, until they end or their time is up."""

import contextlib
import os
import shlex
import signal
import subprocess
import time
from pathlib import Path

_NOT_STARTED = 127


def _stop(processes: list[subprocess.Popen[bytes]], grace_s: float) -> None:
    """Ends each command and what it has started, gently at first."""
    deadline = time.monotonic() + grace_s
    for number in (signal.SIGTERM, signal.SIGKILL):
        for process in processes:
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.killpg(process.pid, number)
        for process in processes:
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(max(0.1, deadline - time.monotonic()))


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
