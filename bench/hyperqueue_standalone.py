#!/usr/bin/python3 -B
"""Runs an array of /bin/true with the `hq` on PATH.

Prints the CPU time of its server and worker per task in microseconds, including the command, and
the tasks per second. Each figure is the best over several numbers of slots.
"""

import argparse
import contextlib
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

SLOTS = (64, 256)
START_LIMIT_S = 30
RUN_LIMIT_S = 100
POLL_S = 0.05


def _cpu_seconds(pid: int) -> float:
    """Includes the children that the process has waited for."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


@contextlib.contextmanager
def _daemon(command: list[str]) -> Iterator[int]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield process.pid
        finally:
            process.kill()


def _run(command: list[str], limit_s: int) -> None:
    subprocess.run(command, check=True, capture_output=True, timeout=limit_s)


def _await_server(hq: list[str]) -> None:
    end = time.monotonic() + START_LIMIT_S
    while True:
        try:
            return _run([*hq, "server", "info"], START_LIMIT_S)
        except subprocess.CalledProcessError:
            if time.monotonic() > end:
                raise
            time.sleep(POLL_S)


def _measure(slots: int, count: int) -> tuple[float, float]:
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        hq = ["hq", f"--server-dir={folder}"]
        submit = [*hq, "submit", "--wait", "--stdout=none", "--stderr=none"]
        pids = [stack.enter_context(_daemon([*hq, "server", "start", "--host=127.0.0.1"]))]
        _await_server(hq)
        pids.append(stack.enter_context(_daemon([*hq, "worker", "start", f"--cpus={slots}"])))
        _run([*submit, "/bin/true"], START_LIMIT_S)  # returns once the worker has joined
        before, start = sum(map(_cpu_seconds, pids)), time.monotonic()
        _run([*submit, f"--array=1-{count}", "/bin/true"], RUN_LIMIT_S)
        seconds = time.monotonic() - start
        return (sum(map(_cpu_seconds, pids)) - before) * 1e6 / count, count / seconds


def main() -> None:
    """Exits with the failed command if a task fails or HyperQueue does not start."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("count", type=int, help="the number of tasks")
    count = parser.parse_args().count
    try:
        runs = [_measure(slots, count) for slots in SLOTS]
    except (OSError, subprocess.SubprocessError) as error:
        sys.exit(f"hq: {error}")
    print(round(min(cpu for cpu, _ in runs)), round(max(rate for _, rate in runs)))


if __name__ == "__main__":
    main()
