#!/usr/bin/env python3
"""Reservations through Slurm's commands and xce, in a site with four hosts."""

import pathlib
import sys

import cases
from checks import await_state, eventually, expect, expect_match, submit

CREATE = "scontrol create reservation StartTime=now Duration=60 ReservationName="


def jobs_end_with_it(folder: pathlib.Path) -> None:
    cases.sh(f"{CREATE}slot Users=-nobody Nodes=n1", folder)
    expect(folder, "sinfo -h -n n1 -o %T", "reserved")
    running = submit(folder, "--reservation=slot --exclusive --wrap 'sleep 300'")
    await_state(folder, running, "RUNNING")
    waiting = submit(folder, "--reservation=slot --wrap true")
    expect_match(folder, "scontrol delete reservation=slot", "is in use", code=1)
    expect(folder, "scontrol update reservation=slot EndTime=now+2", "Reservation updated.")
    await_state(folder, running, "TIMEOUT")
    expect(folder, f"squeue -h -j {waiting} -o '%t %r'", "RD Reservation slot was deleted")
    cases.sh(f"scontrol release {waiting}", folder)
    await_state(folder, waiting, "COMPLETED")


def updates(folder: pathlib.Path) -> None:
    update, show = "scontrol update reservation=lab", "scontrol -o show reservation lab"
    cases.sh(f"{CREATE}lab Users=ann,bob Nodes=n1", folder)
    cases.sh(f"for u in c d e; do {update} Users+=$u & done; wait", folder)
    cases.sh(f"{update} Users-=ann Duration+=30 Nodes+=n2 Flags=daily", folder)
    expect_match(folder, f"{update} Duration=5 Nodes=n9", "Invalid|invalid", code=1)
    expect_match(folder, f"{update} Flags=FLEX", "unsupported reservation flag", code=1)
    expect_match(folder, show, r"=01:30:00 +Nodes=n\[1-2\].*=DAILY,.*Users=bob(,[cde]){3} ")
    cases.sh("xce reservation modify lab --duration 2h --repeat none --users eve", folder)
    expect_match(folder, show, r"=02:00:00 +Nodes=n\[1-2\].*Flags=SPEC_NODES.*Users=eve ")


def maintenance(folder: pathlib.Path) -> None:
    cases.sh(f"{CREATE}outage Users=$(id -un) Nodes=ALL Flags=MAINT", folder)
    expect(folder, "sinfo -h -t maint -n n4 -o %T", "maint")
    expect_match(folder, "scontrol show node n4", r"State=IDLE\+MAINTENANCE\+RESERVED ")
    job = submit(folder, "-N4 --exclusive --wrap true")
    eventually(folder, f"squeue -h -j {job} -o %r", "ReqNodeNotAvail, Reserved for maintenance")
    await_state(folder, submit(folder, "--reservation=outage -w n1 --wrap true"), "COMPLETED")
    cases.sh("xce reservation delete outage lab", folder)
    await_state(folder, job, "COMPLETED")


def in_order(folder: pathlib.Path) -> None:
    """These share the hosts."""
    jobs_end_with_it(folder)
    updates(folder)
    maintenance(folder)


if __name__ == "__main__":
    sys.exit(cases.run([("reservations", in_order)]))
