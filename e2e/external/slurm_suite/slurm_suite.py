#!/usr/bin/env python3
"""Runs Slurm's own regression tests on XCE. tests.txt lists them, with the known failures."""

import argparse
import concurrent.futures
import os
import pathlib
import queue
import re
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "xce"
SUITE = CACHE / "slurm-suite-e1a5547e"  # see fetch_suite.sh
# The tests of srun, scontrol, sinfo, squeue, scancel, sacct, sbcast, salloc, sbatch, sstat, sprio,
# sdiag, arrays and GPUs. The others need Slurm's daemons, plugins or C library.
GROUPS = (1, 2, 4, 5, 6, 12, 14, 15, 17, 23, 25, 27, 28, 38, 39)
SLURM = [str(HERE.parents[1] / "system/slurm/diff/real_slurm.sh"), "--suite"]
XCE = [
    *("unshare", "--net", "--pid", "--fork", "--mount-proc", "--kill-child"),
    *("bash", "-c", 'ip link set lo up && "$@"; exit', "-", "bazel-bin/e2e/framework/site"),
]


class Clusters:
    """Clusters that each run one test at a time. One that a test has changed is replaced."""

    def __init__(self, wrapper: list[str], count: int, logs: pathlib.Path, limit_s: int) -> None:
        runner = [sys.executable, "-B", str(HERE / "in_cluster.py")]
        self._command = [*wrapper, *runner, str(SUITE), str(logs), str(limit_s)]
        self._idle: queue.LifoQueue[subprocess.Popen[str] | None] = queue.LifoQueue()
        for _ in range(count):
            self._idle.put(None)

    def run(self, name: str) -> tuple[str, int]:
        """Returns the outcome and the seconds taken. Thread safe."""
        process = self._idle.get() or subprocess.Popen(
            self._command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )
        assert process.stdin and process.stdout
        print(name, file=process.stdin, flush=True)
        outcome, seconds, state = process.stdout.readline().split() or ("no-cluster", "0", "dirty")
        if state == "dirty":
            process.communicate()
        self._idle.put(process if state == "clean" else None)
        return outcome, int(seconds)

    def close(self) -> None:
        while not self._idle.empty():
            if process := self._idle.get():
                process.communicate()


def listed_tests() -> dict[str, str]:
    """The tests that Slurm passes, each with the reason why XCE fails it, or ""."""
    lines = (HERE / "tests.txt").read_text().splitlines()
    rows = (line.partition(" ") for line in lines if line and not line.startswith("#"))
    return {name: reason.strip() for name, _, reason in rows}


def all_tests() -> list[str]:
    found = (re.fullmatch(r"test(\d+)\.(\d+)", path.name) for path in SUITE.iterdir())
    numbers = sorted((int(match[1]), int(match[2])) for match in found if match)
    return [f"{group}.{number}" for group, number in numbers if group in GROUPS]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev test slurm-suite", description=__doc__)
    parser.add_argument("tests", nargs="*", metavar="TEST", help="only these, such as 17.4")
    parser.add_argument(
        "--clusters", type=int, default=4, metavar="N", help="1 to 16 at a time (default: 4)"
    )
    parser.add_argument(
        "--limit", type=int, default=180, metavar="S", help="seconds per test (default: 180)"
    )
    parser.add_argument(
        "--slurm",
        action="store_true",
        help="run on Debian's Slurm instead, by default all tests of the user commands",
    )
    arguments = parser.parse_args()
    if not 1 <= arguments.clusters <= 16 or not 1 <= arguments.limit <= 3600:
        parser.error("--clusters must be 1 to 16, and --limit 1 to 3600")
    if unknown := set(arguments.tests) - set(all_tests()):
        parser.error(f"unknown tests: {' '.join(sorted(unknown))}")
    if os.geteuid() != 0:
        parser.error("needs root, to create namespaces")
    return arguments


def main() -> int:
    arguments = parse_arguments()
    known = {} if arguments.slurm else listed_tests()
    names = arguments.tests or list(known) or all_tests()
    logs = pathlib.Path(tempfile.mkdtemp(prefix="slurm-suite-logs."))
    print(f"The output of each test is in {logs}", flush=True)
    clusters = Clusters(
        SLURM if arguments.slurm else XCE, arguments.clusters, logs, arguments.limit
    )
    pool = concurrent.futures.ThreadPoolExecutor(arguments.clusters)
    passed, unexpected = 0, []
    try:
        for name, (outcome, seconds) in zip(names, pool.map(clusters.run, names), strict=True):
            reason = known.get(name, "")
            passed += outcome == "passed"
            if outcome != "passed" and not reason:
                unexpected.append(name)
            note = f"  (known failure: {reason})" if reason else ""
            print(f"{name:6} {outcome:7} {seconds:3} s{note}", flush=True)
    finally:
        pool.shutdown(cancel_futures=True)
        clusters.close()
    if unexpected:
        print(f"Not listed as known failures: {' '.join(unexpected)}")
    print(f"{passed} passed, {len(names) - passed} failed")
    return 1 if unexpected else 0


if __name__ == "__main__":
    sys.exit(main())
