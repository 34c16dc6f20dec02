#!/usr/bin/env python3
"""Accounts, QOS and budgets through sacctmgr, in a site whose primary is killed again and again."""

import datetime
import json
import pathlib
import sys
import time

import cases
from checks import AS_NOBODY, await_state, eventually, expect, expect_match, submit


def add_account(folder: pathlib.Path, name: str, settings: str = "") -> None:
    cases.sh(
        f"sacctmgr -iQ add account {name} {settings}; sacctmgr -iQ add user root account={name}",
        folder,
    )


def zero_limits(folder: pathlib.Path) -> None:
    add_account(folder, "zero", "MaxJobs=0")
    job = submit(folder, "-A zero --wrap true")
    eventually(folder, f"squeue -h -j {job} -o %r", "AssocMaxJobsLimit")
    expect(folder, "sacctmgr -nP show assoc account=zero user=root format=maxjobs,qos", "0|normal")
    cases.sh(
        "sacctmgr -iQ modify user root where account=zero set MaxJobs=1 MaxSubmitJobs=0", folder
    )
    await_state(folder, job, "COMPLETED")
    expect_match(folder, "sbatch -A zero --wrap true", "may not submit jobs", code=1)
    cases.sh("sacctmgr -iQ modify user root where account=zero set MaxSubmitJobs=-1", folder)
    cases.sh("sbatch -A zero --wrap true", folder)


def seconds_with_hosts(folder: pathlib.Path, job: str) -> tuple[int, int]:
    """Waits for the job, which releases its hosts after its script ends and before this returns."""
    record = json.loads(cases.sh(f"xce wait --quiet {job} && xce job {job} --json", folder))
    placed, ended = (
        int(datetime.datetime.fromisoformat(record[key]).timestamp())
        for key in ("placed_time", "end_time")
    )
    return ended - placed, int(time.time()) - placed


def budgets(folder: pathlib.Path) -> None:
    cases.sh(
        "scontrol create PartitionName=priced Nodes=n4 TRESBillingWeights=CPU=2,GRES/gpu=6", folder
    )
    add_account(folder, "grant", "GrpTRESMins=billing=25")
    # Each costs 10 per minute, so the budget covers two at a time.
    request = "-A grant -p priced -t 1 -c 2 --gres gpu:1"
    first = submit(
        folder, f"{request} --requeue --wrap 'until [ -e go ]; do sleep 0.2; done; sleep 2'"
    )
    second = submit(
        folder, "-A grant -p priced -t 1 -c 5 --wrap 'until [ -e go ]; do sleep 0.2; done; sleep 2'"
    )
    third = submit(folder, f"{request} --wrap 'sleep 2'")
    eventually(folder, f"squeue -h -j {third} -o %r", "AssocGrpBillingMinutes")
    expect_match(folder, f"xce job {third}", "20 reserved by running jobs")
    expect_match(folder, f"scontrol show job {first}", "billing=10")
    cases.sh("sacctmgr -iQ modify account grant set GrpTRESMins=billing=6000; touch go", folder)
    held = [seconds_with_hosts(folder, job) for job in (first, second, third)]
    waited = cases.sh(f"sacct -nXP -j {third} -o reserved,resvcpu,resvcpuraw", folder).strip()
    expect(folder, f"sacct -nXP -j {third} -o planned,plannedcpu,plannedcpuraw", waited)
    cases.sh(f"scontrol requeue {first}", folder)
    eventually(folder, f"squeue -h -t all -j {first} -O state:0,restartcnt:0", "COMPLETED1")
    held.append(seconds_with_hosts(folder, first))
    least, most = (10 * sum(bounds) for bounds in zip(*held, strict=True))
    for record in json.loads(cases.sh("xce account show grant --json 2>/dev/null", folder))[
        "accounts"
    ]:
        used = {one["resource"]: one["seconds"] for one in record["used"]}
        if not least <= used["billing"] <= most or used["billing"] != 10 * used["wall"]:
            raise cases.Failed(f"attempts of {held} s were charged as {used}")
    minutes = used["billing"] // 60
    expect_match(
        folder,
        "sshare -nP -A grant -o grptresmins,grptresraw",
        rf"^billing=6000\|.*billing={minutes},",
    )
    expect_match(
        folder, "scontrol show assoc_mgr accounts=grant flags=assoc", rf"billing=6000\({minutes}\)"
    )
    cases.sh("sacctmgr -iQ modify account grant set RawUsage=0", folder)
    expect_match(folder, "xce account show grant", r"100 billing hours \(0.00 used\)")


def qos_limits(folder: pathlib.Path) -> None:
    cases.sh("sacctmgr -iQ add qos debug MaxWall=10 MaxTRES=cpu=2", folder)
    job = submit(folder, "-H --qos debug --wrap true")
    expect(folder, f"squeue -h -j {job} -o '%q %l'", "debug 10:00")
    expect_match(folder, "sbatch --qos debug -c 3 --wrap true", "2 CPUs per job", code=1)
    cases.sh("scontrol create PartitionName=small Nodes=ALL QOS=debug", folder)
    expect_match(folder, "sbatch -p small -c 3 --wrap true", "2 CPUs per job", code=1)
    add_account(folder, "lists", "QOS=normal")
    cases.sh(
        "sacctmgr -iQ modify user root where account=lists set QOS+=debug DefaultQOS=debug", folder
    )
    expect(
        folder,
        "sacctmgr -nP show assoc account=lists format=qos,defaultqos",
        "normal|\ndebug,normal|debug",
    )
    expect_match(folder, "sacctmgr -iQ delete qos debug", "change the queue first", code=1)


def dump_and_import(folder: pathlib.Path) -> None:
    add_account(
        folder, "kept", "Description='a: b' GrpTRES=mem=2G,node=0 MaxWall=90 GrpWall=600 QOS=normal"
    )
    show = "sacctmgr -nP show account kept withassoc"
    before = cases.sh(show, folder).strip()
    cases.sh("sacctmgr dump xce file=dump; sacctmgr -iQ delete account kept", folder)
    expect(folder, show, "")
    cases.sh("xce import /dev/null --accounts dump --apply", folder)
    expect(folder, show, before)
    tracked = r"\Agres\|gpu\n(gres\|gpu:a100\n)?\Z"  # the second site's GPUs have a type
    expect_match(folder, "sacctmgr -nP show tres type=gres format=type,name", tracked)


def a_withheld_script_is_an_error(folder: pathlib.Path) -> None:
    folder.chmod(0o777)
    cases.sh("sacctmgr -iQ add user nobody account=lab; xce cluster privacy none", folder)
    other = submit(folder, "-H --wrap 'echo other'")
    own = cases.sh(
        f"{AS_NOBODY} sbatch -H --parsable --wrap 'echo own' 2>/dev/null", folder
    ).strip()
    denied = "only its owner and administrators may read the {} of job " + other
    both = denied.format("script") + f"\nBatch Script for {own}\n(.*\n)+echo own$"
    expect_match(folder, f"{AS_NOBODY} sacct -B -j {other},{own}", both, code=1)
    environment = denied.format("environment")
    expect_match(folder, f"{AS_NOBODY} sacct --env-vars -j {other}", environment, code=1)
    expect_match(folder, f"sacct -B -j {own}", "^echo own$")
    program = cases.sh(f"{AS_NOBODY} xce submit --hold --quiet -- true", folder).strip()
    for caller in (AS_NOBODY, ""):
        expect_match(folder, f"{caller} sacct -B -j {program}", "^NONE$")
    cases.sh(f"scancel {other} {own} {program}", folder)


if __name__ == "__main__":
    CASES = (zero_limits, budgets, qos_limits, dump_and_import, a_withheld_script_is_an_error)
    sys.exit(cases.run([(case.__name__, case) for case in CASES]))
