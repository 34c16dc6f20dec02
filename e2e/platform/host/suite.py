"""The frame of a test in a virtual machine: its scratch directory, last line and exit status."""

import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from machine import CheckError


def run_suite(name: str, total: int, run_checks: Callable[[Path], int]) -> int:
    """Returns the exit status of `./dev test-NAME`.

    `run_checks` gets a scratch directory, and returns how many of the `total` checks passed.
    """
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # stops all that has been started
    passed = 0
    with tempfile.TemporaryDirectory(prefix=f"xce-{name}.") as scratch:
        try:
            passed = run_checks(Path(scratch))
        except (CheckError, subprocess.CalledProcessError) as error:
            print(f"test-{name}: {error}")
    failed = total - passed
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0
