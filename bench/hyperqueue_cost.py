#!/usr/bin/python3 -B
"""Runs /bin/true in HyperQueue, and prints its CPU time per task in microseconds and tasks per second.

Each figure is HyperQueue's best over several numbers of slots. It writes nothing to disk. Its server
and worker are threads of this process, which the worker forks for each task, so it is slower than
the standalone program (hyperqueue_standalone.py). The client is another process, and its CPU time and the time
to describe the tasks are left out. HyperQueue is installed from PyPI into ~/.cache/xce on first use.
"""

import argparse
import importlib
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "e2e/system/slurm"))

PACKAGE = "hyperqueue==0.27.0"
SLOTS = (64, 256)  # with fewer, it waits for its scheduler
POLL_S = 0.01


class StillRunning(Exception):
    pass


def has_ended(connection: Any, job_id: int) -> bool:
    """Asks once, because wait_for_jobs would sleep for a second before it asks again."""

    def check(jobs: dict[int, dict[str, Any]]) -> None:
        if not jobs[job_id]["completed"]:
            raise StillRunning

    try:
        if connection.wait_for_jobs((job_id,), check):
            sys.exit("a task failed")
    except StillRunning:
        return False
    return True


def run_client(folder: str, shape: str, count: int) -> None:
    """Prints the seconds from the first submission until all tasks have ended, and its own CPU time."""
    hyperqueue = importlib.import_module("hyperqueue")
    jobs = [hyperqueue.Job() for _ in range(count if shape == "jobs" else 1)]
    for task in range(count):
        jobs[task % len(jobs)].program(["/bin/true"], stdout=None, stderr=None)
    client = hyperqueue.Client(folder)
    descriptions = [job._build(client) for job in jobs]
    start = time.monotonic()
    ids = [client.connection.submit_job(description) for description in descriptions]
    for job_id in reversed(ids):
        while not has_ended(client.connection, job_id):
            time.sleep(POLL_S)
    print(time.monotonic() - start, time.process_time(), flush=True)
    os._exit(0)


def measure(slots: int, shape: str, count: int) -> tuple[float, float]:
    hyperqueue = importlib.import_module("hyperqueue")
    worker = importlib.import_module("hyperqueue.cluster").WorkerConfig(cores=slots)
    with tempfile.TemporaryDirectory() as folder:
        os.environ["TMPDIR"] = folder  # the worker leaves a socket there
        with hyperqueue.LocalCluster(folder, worker):
            before = sum(os.times()[:4])
            command = [sys.executable, "-B", __file__, shape, str(count), "--client", folder]
            seconds, client_cpu = map(float, subprocess.check_output(command).split())
            return (sum(os.times()[:4]) - before - client_cpu) * 1e6 / count, count / seconds


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("shape", choices=["jobs", "array"], help="one job per task, or one for all")
    parser.add_argument("count", type=int)
    parser.add_argument("--client", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.client:
        run_client(options.client, options.shape, options.count)
    try:
        programs = importlib.import_module("packages").python([PACKAGE])
    except importlib.import_module("cases").Failed as error:
        sys.exit(f"{PACKAGE}: {error}")
    if Path(sys.prefix) != programs.parent:
        os.execv(programs / "python", [str(programs / "python"), "-B", *sys.argv])
    with os.fdopen(os.dup(1), "w") as out:
        os.dup2(2, 1)  # the server prints a table
        runs = [measure(slots, options.shape, options.count) for slots in SLOTS]
        print(round(min(cpu for cpu, _ in runs)), round(max(rate for _, rate in runs)), file=out)


if __name__ == "__main__":
    main()
