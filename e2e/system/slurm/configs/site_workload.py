#!/usr/bin/env python3
"""site_workload.py NODES [--memory]: submits jobs with sbatch, and prints their fates as JSON.

Waits until that many nodes are idle. Each job is cancelled before the next trial begins.
"""

import json
import shlex
import subprocess
import sys
import time

TIMEOUT_S = 120
REQUESTS = ("", "-c 2", "-n 3", "-N 2", "-t 10", "-t 3-0", "--exclusive", "--gres=gpu:1")
# Only where the file gives the nodes' memory, because Slurm otherwise assumes 1 MiB.
MEMORY_REQUESTS = ("--mem=500", "--mem-per-cpu=200", "--mem=900T")
UNDECIDED = ("None", "Prolog", "")


def output(command: str) -> str:
    done = subprocess.run(shlex.split(command), capture_output=True, text=True, check=False)
    return done.stdout.strip()


def lines_when(command: str, count: int, *, without: tuple[str, ...] = ()) -> list[str]:
    """Repeats the command until it prints that many lines, none of which is in `without`."""
    end = time.monotonic() + TIMEOUT_S
    while len(lines := output(command).splitlines()) != count or set(lines) & set(without):
        if time.monotonic() > end:
            raise TimeoutError(f"{command} prints {lines}")
        time.sleep(0.2)
    return lines


def running(options: str, copies: int) -> list[str]:
    """Submits equal jobs, and returns the hosts, CPUs and time limit of each one that starts."""
    submit = f"sbatch --parsable -o /dev/null {options} --wrap 'exec sleep 600'"
    jobs = [job for _ in range(copies) if (job := output(submit).split(";")[0])]
    if not jobs:
        return []
    waits = tuple(f"{state} {why}" for state in ("PENDING", "CONFIGURING") for why in UNDECIDED)
    lines_when("squeue -h -a -o '%T %r'", len(jobs), without=waits)
    listing = output("squeue -h -a -t running -o '%D hosts, %C CPUs, %l'")
    # Slurm's backfill gives a year to a job without a limit, and its main scheduler does not.
    started = listing.replace("365-00:00:00", "UNLIMITED").splitlines()
    output("scancel " + " ".join(jobs))
    lines_when("squeue -h -a", 0)
    return started


def fates_in(partition: str) -> dict[str, str]:
    node, cpus, memory = min(
        output(f"sinfo -h -N -p {partition} -o '%N %c %m'").splitlines()
    ).split()
    has_memory = "--memory" in sys.argv
    fates = {}
    for options in REQUESTS + MEMORY_REQUESTS * has_memory:
        started = running(f"-p {partition} {options}", 1)
        fates[f"-p {partition} {options}"] = started[0] if started else "does not run"
    shares = ["", f"-c {max(1, int(cpus) // 2)}" + " --mem=10" * has_memory]
    for options in shares + [f"--mem={int(memory) * 3 // 5}"] * has_memory:
        count = len(running(f"-p {partition} -w {node} {options}", 3))
        fates[f"3 of -p {partition} -w {node} {options}"] = f"{count} run at once"
    return fates


def main() -> None:
    # A node has a line in each of its partitions.
    lines_when("sh -c 'sinfo -h -a -N -t idle -o %N | sort -u'", int(sys.argv[1]))
    partitions = set(output("sinfo -h -a -o %R").split()) - {"default"}
    fates: dict[str, str] = {}
    for partition in sorted(partitions):
        fates |= fates_in(partition)
    print(json.dumps(fates))


if __name__ == "__main__":
    main()
