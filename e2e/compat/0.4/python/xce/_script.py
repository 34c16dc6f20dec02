"""Builds the script of a job that runs Python functions."""

from __future__ import annotations

import functools
import os
import shlex
import sys
from collections.abc import Callable
from pathlib import Path

from xce import _runner

MAX_BYTES = 1 << 20
_MAX_SHEBANG_BYTES = 120


def script(entry: Callable[..., int], **arguments: object) -> str:
    """Returns a script that calls `entry`, a function of _runner, in this Python interpreter."""
    arguments["path"] = [os.fspath(folder) for folder in sys.path]
    # The guard keeps the children of multiprocessing from running the calls again.
    call = f"if __name__ == '__main__':\n    sys.exit({entry.__name__}(**{arguments!a}))\n"
    return f"{_first_lines(sys.executable)}{_source()}\n\n{call}"


def _first_lines(python: str) -> str:
    if len(os.fsencode(python)) <= _MAX_SHEBANG_BYTES and len(python.split()) == 1:
        return f"#!{python}\n"
    # The kernel cannot run this path from a #! line. To Python, the shell's part is a string.
    return f"#!/bin/sh\n''':'\nexec {shlex.quote(python)} \"$0\"\n'''\n"


@functools.cache
def _source() -> str:
    return Path(_runner.__file__).read_text(encoding="utf-8")
