#!/usr/bin/env python3
"""Runs tests of Slurm's regression suite with the Slurm commands on PATH.

usage: in_cluster.py SUITE_DIRECTORY LOG_DIRECTORY LIMIT_S

It reads one test name per line and prints the outcome, the seconds taken and whether the cluster
can be used again. It must run in a private PID namespace: some tests kill processes by name.
"""

import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

COMMANDS = """
    sacct sacctmgr salloc sattach sbatch sbcast scancel scontrol sdiag sinfo sprio squeue sreport
    srun sshare sstat strigger
""".split()
SKIPPED = 255  # the exit code of a test whose preconditions do not hold


def output(*command: str) -> str:
    try:
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        return done.stdout
    except subprocess.TimeoutExpired:
        return "no answer"


def cluster_state() -> list[str]:
    """What a test may leave behind that would affect the next one."""
    return [
        output("squeue", "-h", "-o", "%i"),
        output("sinfo", "-h", "-N", "-o", "%N %P %a %l %L %f %T"),
        output("sacctmgr", "-nP", "show", "assoc", "format=account,user,qos"),
    ]


def returns_to(state: list[str]) -> bool:
    if cluster_state() == state:
        return True
    output("scancel", "-u", "root")
    end = time.monotonic() + 20
    while output("squeue", "-h") and time.monotonic() < end:
        time.sleep(0.5)
    return cluster_state() == state


def prepare(suite: pathlib.Path, home: pathlib.Path) -> None:
    """Tests write into their own directory, and find the commands under one prefix."""
    shutil.copytree(suite, home / "expect")
    (home / "bin").mkdir()
    for name in COMMANDS:
        if found := shutil.which(name):
            (home / "bin" / name).symlink_to(found)
    (home / "testsuite.conf").write_text(f"SlurmInstallDir={home}\n")


def run(name: str, home: pathlib.Path, log: pathlib.Path, limit_s: int) -> str:
    environment = {key: os.environ[key] for key in ("PATH", "HOME") if key in os.environ}
    environment |= {"USER": "root", "SHELL": "/bin/bash", "TERM": "dumb"}
    with log.open("w") as file:
        test = subprocess.Popen(
            ["expect", f"./test{name}"],
            cwd=home / "expect",
            env=environment,
            stdin=subprocess.PIPE,  # expect gives up at the end of its input
            stdout=file,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
    with test:
        try:
            return {0: "passed", SKIPPED: "skipped"}.get(test.wait(limit_s), "failed")
        except subprocess.TimeoutExpired:
            os.killpg(test.pid, signal.SIGKILL)
            return "timeout"


def main() -> None:
    suite, logs, limit_s = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), int(sys.argv[3])
    with tempfile.TemporaryDirectory(
        prefix="slurm-suite.", ignore_cleanup_errors=True
    ) as directory:
        home = pathlib.Path(directory)
        prepare(suite, home)
        idle = cluster_state()
        for name in map(str.strip, sys.stdin):
            start = time.monotonic()
            outcome = run(name, home, logs / f"{name}.log", limit_s)
            seconds = round(time.monotonic() - start)
            clean = outcome != "timeout" and returns_to(idle)
            print(outcome, seconds, "clean" if clean else "dirty", flush=True)


if __name__ == "__main__":
    main()
