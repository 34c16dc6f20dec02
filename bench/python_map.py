#!/usr/bin/python3 -B
"""Compares the Python package with HyperQueue's Python API and with submitit on XCE.

Each system runs abs(x) for every item, on all of this machine's CPUs. The time runs from the first
submission to the last result; starting the cluster does not count. XCE has three controllers on
this machine. HyperQueue writes nothing to disk, and its tasks return no values. HyperQueue and
submitit are installed from PyPI into ~/.cache/xce on first use.

The rows of separate calls submit each call on its own, and the others use one map. By default, XCE
gives each separate call a job and a new interpreter. With the option max_workers, the calls share
jobs and warm interpreters. The other systems run the same way in both rows.
--separate runs only those rows, only with XCE, and installs nothing.

The last row is the lower bound for a job per call: starting the interpreters, without a scheduler.
"""

import argparse
import contextlib
import importlib
import itertools
import json
import math
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

ROOT = Path(__file__).absolute().parents[1]
sys.path[:0] = [str(ROOT / "python"), str(ROOT / "e2e/system/slurm")]

import xce  # noqa: E402
from testing import cluster  # noqa: E402

PACKAGES = ["hyperqueue==0.27.0", "submitit==1.5.4"]
CPUS = len(os.sched_getaffinity(0))
JOBS_OF_A_LARGE_MAP = 64  # what the package chooses for a small cluster

# As sizes: one submission per call, without and with max_workers.
SEPARATE, POOLED = 0, -1

# Runs abs for the numbers below `calls`, with `size` calls per job.
Map = Callable[[int, int], None]


def chunks(calls: int, size: int) -> list[range]:
    return [range(start, min(calls, start + size)) for start in range(0, calls, size)]


def run_chunk(numbers: Sequence[int]) -> list[int]:
    return [abs(number) for number in numbers]


def run_separately(executor: xce.Executor, calls: int) -> None:
    jobs = [executor.submit(abs, number) for number in range(calls)]
    assert [job.result() for job in jobs] == list(range(calls))


@contextlib.contextmanager
def with_xce() -> Iterator[Map]:
    def run(calls: int, size: int) -> None:
        if size == SEPARATE:
            run_separately(executor, calls)
        elif size == POOLED:
            with xce.Executor(max_workers=CPUS) as pool:  # a new one, so its start counts
                run_separately(pool, calls)
        else:
            assert list(executor.map(abs, range(calls), chunksize=size)) == list(range(calls))

    with xce.Executor() as executor:
        yield run


@contextlib.contextmanager
def with_submitit() -> Iterator[Map]:
    def run(calls: int, size: int) -> None:
        if size <= SEPARATE:
            jobs = [executor.submit(run_chunk, [number]) for number in range(calls)]
        else:
            jobs = executor.map_array(run_chunk, [list(chunk) for chunk in chunks(calls, size)])
        assert [value for job in jobs for value in job.result()] == list(range(calls))

    commands = Path("slurm").absolute()
    commands.mkdir()
    program = cluster.BUILT / "slurm/xce-slurm"
    for name in subprocess.check_output([program, "--list"], text=True).split():
        (commands / name).symlink_to(program)
    os.environ["PATH"] = f"{commands}:{os.environ['PATH']}"
    executor = importlib.import_module("submitit").SlurmExecutor("submitit")
    executor.update_parameters(time=10, cpus_per_task=1)
    yield run


@contextlib.contextmanager
def with_hyperqueue() -> Iterator[Map]:
    def run(calls: int, size: int) -> None:
        jobs = [hyperqueue.Job() for _ in range(calls if size <= SEPARATE else 1)]
        for job, chunk in zip(itertools.cycle(jobs), chunks(calls, max(size, 1))):
            job.function(run_chunk, args=(list(chunk),), stdout=None, stderr=None)
        ids = tuple(client.submit(job).id for job in jobs)
        # The public wait_for_jobs draws a progress bar.
        failed = client.connection.wait_for_jobs(ids, lambda _: None)
        assert not failed

    hyperqueue = importlib.import_module("hyperqueue")
    worker = importlib.import_module("hyperqueue.cluster").WorkerConfig(cores=CPUS)
    os.environ["TMPDIR"] = os.getcwd()  # the worker leaves a socket there
    with hyperqueue.LocalCluster(os.getcwd(), worker) as local:
        python = importlib.import_module("hyperqueue.task.function").PythonEnv(sys.executable)
        client = local.client(python_env=python)
        yield run


SYSTEMS = {"XCE": with_xce, "HyperQueue": with_hyperqueue, "submitit on XCE": with_submitit}


def measure(
    systems: Sequence[str], cases: list[tuple[int, int]], repeats: int
) -> dict[str, list[float]]:
    """Returns each system's best time for each case, in seconds."""

    def seconds(run: Map, calls: int, size: int) -> float:
        start = time.monotonic()
        run(calls, size)
        return time.monotonic() - start

    times = {}
    with cluster.running(controllers=3) as running:
        del os.environ["PYTHONDONTWRITEBYTECODE"]
        running.start_worker("n1", "--cpus", str(CPUS))
        for name in systems:
            print(f"bench: {name} ...", file=sys.stderr)
            with SYSTEMS[name]() as run:
                times[name] = [min(seconds(run, *case) for _ in range(repeats)) for case in cases]
    return times


def bare_starts(count: int) -> float:
    """Returns the seconds that all CPUs need to run an empty Python script `count` times."""
    command = ["xargs", "-n1", f"-P{CPUS}", sys.executable]
    with tempfile.NamedTemporaryFile() as script:
        start = time.monotonic()
        scripts = f"{script.name}\n" * count
        subprocess.run(command, input=scripts, text=True, env={"PATH": os.defpath}, check=True)
        return time.monotonic() - start


def label(calls: int, size: int) -> str:
    if size == SEPARATE:
        return f"{calls} separate calls, default Executor(): one job per call"
    if size == POOLED:
        return f"{calls} separate calls, opt-in Executor(max_workers={CPUS}): shared jobs"
    return f"calls: {calls:,}; per job: {size:,}"


def restart_with_competitors() -> None:
    """Runs this program again in a virtual environment that has PACKAGES, unless it is in it."""
    try:
        programs = importlib.import_module("packages").python(PACKAGES)
    except importlib.import_module("cases").Failed as error:
        sys.exit(f"bench: {' and '.join(PACKAGES)}: {error}")
    if Path(sys.prefix) != programs.parent:
        os.execv(programs / "python", [str(programs / "python"), "-B", *sys.argv])


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench --python", description=__doc__)
    parser.add_argument("--quick", action="store_true", help="fewer calls, and no repetitions")
    parser.add_argument("--separate", action="store_true", help="only XCE's separate calls")
    parser.add_argument("--json", type=Path, help="also write the rows to this file")
    options = parser.parse_args()

    small, large, jobs = (8, 1000, 4) if options.quick else (200, 100_000, JOBS_OF_A_LARGE_MAP)
    separate = [(small, SEPARATE), (small, POOLED)]
    cases = [(1, 1), *separate, (small, 1), (large, math.ceil(large / jobs))]
    systems = list(SYSTEMS)
    if options.separate:
        cases, systems = separate, ["XCE"]
    else:
        restart_with_competitors()
    with os.fdopen(os.dup(1), "w") as out:
        os.dup2(2, 1)  # HyperQueue's server prints a table
        repeats = 1 if options.quick else 3
        times = measure(systems, cases, repeats)
        rows = []
        for i, (calls, size) in enumerate(cases):
            rows.append({"calls": calls, "chunksize": size, **{n: t[i] for n, t in times.items()}})
            print(f"{label(calls, size)}; CPUs: {CPUS}", file=out)
            for name, each in times.items():
                ratio = each[i] / times["XCE"][i]
                print(f"  {name:<16} {each[i]:8.3f} s {ratio:6.1f} x XCE's time", file=out)
        bare_s = min(bare_starts(small) for _ in range(repeats))
        rows.append({"calls": small, "chunksize": SEPARATE, "Python alone": bare_s})
        print(f"{small} starts of an empty script, without a scheduler; CPUs: {CPUS}", file=out)
        print(f"  {'Python alone':<16} {bare_s:8.3f} s", file=out)
    if options.json:
        options.json.write_text(json.dumps(rows) + "\n")


if __name__ == "__main__":
    main()
