#!/usr/bin/env python3
"""Jobs that an administrator suspends: their signals, their time limits and their CPUs."""

import pathlib
import sys

import cases
from checks import await_state, eventually, expect, expect_match, submit

TASK = """\
import os, signal, sys
caught = {signal.SIGTSTP, signal.SIGCONT, signal.SIGTERM}
signal.pthread_sigmask(signal.SIG_BLOCK, caught)
print(os.getpid(), flush=True)
while True:
    print(signal.Signals(signal.sigwait(caught)).name, file=sys.stderr, flush=True)
"""


def signals_are_slurms(folder: pathlib.Path) -> None:
    (folder / "task.py").write_text(TASK)
    job = submit(folder, f"-o pid -e signals --wrap 'exec {sys.executable} task.py'")
    eventually(folder, "wc -l < pid", "1")
    suspend, state = f"scontrol suspend {job}", "cut -d' ' -f3 /proc/$(cat pid)/stat"
    cases.sh(suspend, folder)
    eventually(folder, state, "T")
    cases.sh(f"scontrol resume {job}", folder)
    eventually(folder, "cat signals", "SIGTSTP\nSIGCONT")
    cases.sh(f"{suspend}; scancel {job}", folder)
    eventually(folder, f"sacct -nP -j {job} -o exitcode | tail -1", "0:9")
    expect(folder, "grep -c SIGTERM signals", "0", code=1)


def time_limit_stands_still(folder: pathlib.Path) -> None:
    (folder / "task").write_text("echo up >> up; until [ -e done ]; do sleep 0.1; done\n")
    job = submit(folder, "-N2 -t 10 --wrap 'srun sh task'")
    eventually(folder, "wc -l < up", "2")
    cases.sh(f"scontrol suspend {job}", folder)
    sacct = f"sacct -nXP -j {job} -o"
    # sacct counts from the placement, and the time limit from the script's start.
    elapsed_s = int(cases.sh(f"{sacct} elapsedraw", folder))
    ran_s = int(cases.sh(f"squeue -h -j {job} -o %M", folder).removeprefix("0:"))
    cases.sh(f"xce modify {job} --time {ran_s + 6}s", folder)
    cases.wait_for(
        "a pause beyond the limit",
        lambda: cases.sh(f"{sacct} suspended", folder).strip() >= "00:00:08",
    )
    expect(folder, f"{sacct} state,elapsedraw", f"SUSPENDED|{elapsed_s}")
    expect(folder, f"squeue -h -j {job} -o %L", "0:06")
    expect_match(folder, f"scontrol show job {job}", rf"SuspendTime=2\S+ SecsPreSuspend={ran_s} ")
    expect_match(folder, f"xce job {job}", r"^ *Suspended +for ")
    cases.sh(f"touch done; scontrol resume {job}", folder)
    eventually(folder, f"sacct -nP -j {job} -o state | uniq", "COMPLETED")
    expect(folder, f"sacct -nP -j {job} -o suspended | grep -vc 00:00:00", "3")


def only_scontrol_lends_cpus(folder: pathlib.Path) -> None:
    host, cpus = cases.sh("sinfo -hN -o '%N %c'", folder).split()[:2]
    whole = f"-w {host} -c {cpus} --mem=50 --wrap 'sleep 600'"
    used, full = f"sinfo -hN -n {host} -o %C | uniq", f"{cpus}/0/0/{cpus}"
    lender = submit(folder, whole)
    await_state(folder, lender, "RUNNING")
    cases.sh(f"xce suspend {lender}", folder)
    expect(folder, used, full)
    cases.sh(f"scontrol suspend {lender}", folder)
    expect(folder, used, f"0/{cpus}/0/{cpus}")
    borrower = submit(folder, whole)
    await_state(folder, borrower, "RUNNING")
    cases.sh(f"scontrol resume {lender}", folder)
    await_state(folder, lender, "RUNNING")
    expect(folder, used, full)
    cases.sh(f"scancel {borrower}", folder)
    await_state(folder, borrower, "CANCELLED")
    expect(folder, used, full)


ALL = [signals_are_slurms, time_limit_stands_still, only_scontrol_lends_cpus]

if __name__ == "__main__":
    sys.exit(cases.run([(case.__name__, case) for case in ALL]))
