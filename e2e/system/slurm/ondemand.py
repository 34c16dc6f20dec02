#!/usr/bin/env python3
"""Sends the commands of Open OnDemand's Slurm adapter, and splits the answers as it does."""

import pathlib
import re
import sys

import cases
from checks import await_state, eventually, expect, expect_match

RECORD, UNIT = "\x1e", "\x1f"
SQUEUE_LETTERS = "aABcCdDeEfFgGhHiIjJkKlLmMnNoOqPQrStTuUvVwWxXyYzZb"
SACCT_FIELDS = (
    "User,Group,JobId,JobName,Elapsed,ReqMem,AllocCPUS,ReqCPUS,Timelimit,State,TotalCPU,MaxRSS,Partition,"
    "Submit,Start,End,ReqTRES"
)


def records(folder: pathlib.Path, command: str, letters: str) -> list[dict[str, str]]:
    layout = RECORD + UNIT.join(f"%{letter}" for letter in letters)
    rows = cases.sh(f"{command} -o '{layout}'", folder).split(RECORD)[1:]
    return [dict(zip(letters, row.rstrip("\n").split(UNIT), strict=True)) for row in rows]


def session(folder: pathlib.Path) -> None:
    """An interactive app: submit on standard input, poll, hold, release and delete."""
    (folder / "job.sh").write_text("#!/bin/bash\necho $PORT\nsleep 600\n")
    options = (
        "-H --no-requeue -D $PWD -J sys/dashboard/app -o $PWD/output.log"
        " -p normal -A lab -t 01:00:00"
    )
    said = cases.sh(
        f"PORT=8080 sbatch {options} --qos normal --export PORT --parsable -M xce < job.sh", folder
    )
    job = said.strip().split(";")[0]
    query = f"squeue --all --states=all --noconvert -M xce -j {job}"
    cases.sh(f"scontrol hold {job} -M xce; scontrol release {job} -M xce", folder)
    eventually(folder, "cat output.log", "8080")
    await_state(folder, job, "RUNNING")
    found = records(folder, query, SQUEUE_LETTERS)[1]
    wanted = {
        "A": job,
        "a": "lab",
        "q": "normal",
        "t": "R",
        "j": "sys/dashboard/app",
        "l": "1:00:00",
        "u": "root",
    }
    if not wanted.items() <= found.items() or not re.fullmatch(r"n\d", found["N"]):
        raise cases.Failed(f"squeue printed {found}")
    cases.sh(f"scancel {job} -M xce", folder)
    await_state(folder, job, "CANCELLED")
    history = (
        f"sacct -P --delimiter '{UNIT}' -n --units G --allocations"
        f" -o {SACCT_FIELDS} -j {job} -M xce"
    )
    expect_match(folder, history, f"^root{UNIT}root{UNIT}{job}({UNIT}[^{UNIT}]*){{14}}$")
    expect_match(folder, "squeue --all --states=all -j 999999", "Invalid job id specified", code=1)


def form_choices(folder: pathlib.Path) -> None:
    """The accounts, QOS, queues and nodes that a form offers."""
    accounts = (
        "sacctmgr -nP show users withassoc format=account,cluster,partition,qos where user=root"
    )
    expect(folder, accounts, "lab|xce||normal")
    for line in cases.sh("scontrol show part -o -M xce", folder).splitlines():
        if not all(re.fullmatch(r"\w+=.+", token) for token in line.split()):
            raise cases.Failed(f"not every word is KEY=VALUE: {line}")
    nodes = records(folder, "sinfo -h", "cnf")
    if {"c": "16", "n": "n4", "f": "big"} not in nodes:
        raise cases.Failed(f"sinfo printed {nodes}")


def system_status(folder: pathlib.Path) -> None:
    eventually(folder, "sinfo '-aho %A/%D/%C'", "0/4/4/0/64/0/64")
    expect_match(folder, "sinfo '-o %G'", "gpu:(a100:)?2")
    expect_match(
        folder,
        "sinfo '-ahNO ,nodehost,gres:12,gresused:12'",
        r"^\s*n4\s+gpu:(a100:)?2\s+gpu:(a100:)?0",
    )


if __name__ == "__main__":
    sys.exit(cases.run([(case.__name__, case) for case in (system_status, form_choices, session)]))
