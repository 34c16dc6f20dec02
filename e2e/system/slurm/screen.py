"""Runs a full-screen program in a pseudo-terminal."""

import fcntl
import os
import pathlib
import pty
import re
import select
import struct
import subprocess
import termios
import time

LIMIT_S = 60


def _visible(text: str) -> str:
    """Drops blanks too, because such programs move the cursor instead of printing them."""
    return re.sub(r"\x1b\[[0-9;?]*[A-Za-z]|\s", "", text)


def missing_lines(
    command: list[str], folder: pathlib.Path, variables: dict[str, str], lines: list[str]
) -> list[str]:
    """Runs the program until it has drawn all the lines. Returns those that it never drew."""
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", 40, 200, 0, 0))
    process = subprocess.Popen(
        ["setsid", "--ctty", *command],
        cwd=folder,
        env=os.environ | variables | {"TERM": "xterm"},
        stdin=theirs,
        stdout=theirs,
        stderr=theirs,
    )
    drawn, end = b"", time.monotonic() + LIMIT_S
    try:
        while lines and process.poll() is None and time.monotonic() < end:
            if select.select([ours], [], [], 0.2)[0]:
                drawn += os.read(ours, 65536)
            shown = _visible(drawn.decode(errors="replace"))
            lines = [line for line in lines if _visible(line) not in shown]
    finally:
        process.kill()
        process.wait()
        os.close(ours)
        os.close(theirs)
    return lines
