#!/usr/bin/env python3
"""One history of jobs, drains and reservations, as sreport and sacctmgr must show it.

Real Slurm passes too, from minute 30 of an hour on, when its sreport includes that hour:
    e2e/system/slurm/diff/real_slurm.sh --queries e2e/system/slurm/capacity.py
"""

import pathlib
import sys
import time
from dataclasses import dataclass

import cases
from checks import await_state, eventually, expect, submit

HOST_CPUS = 16
EVENTS = "sacctmgr -nP show events event=node format=nodename,state,reason,user"


@dataclass
class Bounds:
    """The least and the most CPU seconds, by the clock before and after each command."""

    least: int = 0
    most: int = 0


def hold(folder: pathlib.Path, begin: str, end: str, cpus: int, total: Bounds) -> None:
    """Runs two commands three seconds apart, and adds the time between their effects."""
    earliest = int(time.time())
    cases.sh(begin, folder)
    begun = int(time.time())
    cases.wait_for("three seconds", lambda: time.time() >= begun + 3)
    ending = int(time.time())
    cases.sh(end, folder)
    total.least += cpus * (ending - begun)
    total.most += cpus * (int(time.time()) - earliest)


def reserve(folder: pathlib.Path, name: str, options: str, total: Bounds) -> None:
    terms = f"reservationname={name} users=root starttime=now duration=10 {options}"
    begin, end = f"scontrol create reservation {terms}", f"scontrol delete reservation {name}"
    hold(folder, begin, end, HOST_CPUS, total)


def figures(folder: pathlib.Path) -> list[int]:
    """Allocated, down, planned down, idle, planned and reported CPU seconds."""
    hours = "$(date -d -1hour +%FT%H:00)", "$(date -d +1hour +%FT%H:00)"
    cases.sh(f"sacctmgr -i rollup {hours[0]} {hours[1]} || true", folder)  # only Slurm has one
    # Slurm's default format shows Planned in the place of PlannedDown.
    report = f"sreport -nP -t sec cluster utilization start={hours[0]} end={hours[1]}"
    report += " format=alloc,down,planneddown,idle,planned,reported"
    said = cases.sh(f"{report} 2>/dev/null", folder)
    return [int(cell) for cell in said.replace("|", " ").split()]


def a_scripted_history(folder: pathlib.Path) -> None:
    allocated, down, planned_down = Bounds(), Bounds(), Bounds()
    job = submit(folder, "-H -w n4 -c 4 --wrap 'sleep 600'")
    in_state = 'until [ "$(squeue -h -t all -j {} -o %T)" = {} ]; do sleep 0.1; done'
    start = f"scontrol release {job}; {in_state.format(job, 'RUNNING')}"
    hold(folder, start, f"scancel {job}; {in_state.format(job, 'CANCELLED')}", 4, allocated)
    await_state(folder, job, "CANCELLED")
    for host, reason in (("n2", "fan"), ("n1", "new disk")):
        update = f"scontrol update nodename={host} state="
        hold(folder, f"{update}drain reason='{reason}'", f"{update}resume", HOST_CPUS, down)
    reserve(folder, "course", "nodes=n4", allocated)
    reserve(folder, "repairs", "nodes=n3 flags=maint", planned_down)

    eventually(folder, EVENTS, "n2|DRAIN|fan|root(0)\nn1|DRAIN|new disk|root(0)")
    expect(folder, f"{EVENTS} reason=disk", "n1|DRAIN|new disk|root(0)")
    expect(folder, f"{EVENTS} nodes=n3", "")
    expect(folder, f"{EVENTS} states=drain", "")  # only the open ones

    wanted = (allocated, down, planned_down)

    def agrees() -> bool:
        found = figures(folder)
        within = all(one.least <= n <= one.most for one, n in zip(wanted, found, strict=False))
        return bool(found) and within and sum(found[:-1]) == found[-1]

    try:
        cases.wait_for("the figures", agrees)  # Slurm's database lags
    except cases.Failed:
        raise cases.Failed(f"sreport shows {figures(folder)}, not {wanted}") from None
    past = "sreport -nP cluster utilization start=2020-01-01 end=2020-02-01 2>/dev/null"
    expect(folder, past, "")


if __name__ == "__main__":
    sys.exit(cases.run([("a_scripted_history", a_scripted_history)]))
