#!/usr/bin/env python3
"""Several partitions, preemption by QOS, guarantees, minimum run times and priority weights."""

import pathlib
import sys

import cases
from checks import await_state, eventually, expect, expect_match, submit

SLEEP = "-o /dev/null --wrap 'sleep 600'"


def a_job_starts_in_the_partition_that_has_room(folder: pathlib.Path) -> None:
    blocker = submit(folder, f"-p short -N2 --exclusive {SLEEP}")
    await_state(folder, blocker, "RUNNING")
    job = submit(folder, f"-H -p short,normal {SLEEP}")
    expect(folder, f"squeue -h -p normal -j {job} -o %P", "short,normal")
    cases.sh(f"scontrol release {job}", folder)
    eventually(folder, f"squeue -h -j {job} -o '%T %P %l'", "RUNNING normal 1:00:00")
    cases.sh(f"scontrol requeuehold {job}; scancel {blocker}", folder)
    await_state(folder, job, "PENDING")
    cases.sh(f"scontrol update jobid={job} timelimit=5 partition=normal,short", folder)
    cases.sh(f"xce queue stop normal; scontrol release {job}", folder)
    eventually(folder, f"squeue -h -j {job} -o '%T %P'", "RUNNING short")
    cases.sh(f"scancel {job}; xce queue start normal", folder)


def a_trial_considers_every_partition(folder: pathlib.Path) -> None:
    trial = "sbatch --test-only -p short,normal --wrap true"
    expect_match(folder, f"{trial} -w n4 2>&1", "on nodes n4 in partition normal")
    expect_match(folder, f"{trial} -t 30 2>&1", "in partition normal")
    expect_match(folder, f"{trial} -t 5 2>&1", "in partition short")


def a_fraction_needs_only_its_part_of_a_budget(folder: pathlib.Path) -> None:
    cases.sh("xce queue add priced --billing-weights gres/gpu=8", folder)
    cases.sh("xce account add thrifty --budget billing=3", folder)
    cases.sh("xce run -q priced -A thrifty --gpus 0.25 -t 1h --name part -- true", folder)
    eventually(
        folder, "sacct -nXP --name part -o AllocTRES | grep -o 'billing=[0-9]*'", "billing=2"
    )


def a_qos_preempts_after_the_minimum_run_time(folder: pathlib.Path) -> None:
    cases.sh("sacctmgr -i add qos low PreemptExemptTime=1:00:00", folder)
    cases.sh("sacctmgr -i add qos high Preempt=low Priority=10", folder)
    expect(folder, "sacctmgr -nP show qos high format=preempt", "low")
    expect_match(folder, "scontrol show config", r"^PreemptType += preempt/qos$")
    low = submit(folder, f"-q low -p short -N2 --exclusive {SLEEP}")
    await_state(folder, low, "RUNNING")
    high = submit(folder, f"-q high -p short,normal -w n1 -t 5 {SLEEP}")
    eventually(folder, f"squeue -h -j {high} -o %r", "Resources")
    expect(folder, f"squeue -h -j {low} -o %T", "RUNNING")
    cases.sh("xce qos modify low --min-run-time 1s", folder)
    await_state(folder, high, "RUNNING")
    await_state(folder, low, "PENDING")
    cases.sh(f"scancel {low} {high}", folder)


def an_account_takes_its_guarantee_back(folder: pathlib.Path) -> None:
    cases.sh("sacctmgr -i add account owner GuaranteedTRES=gres/gpu=2", folder)
    expect_match(folder, "xce account show owner", "2 gpus guaranteed")
    borrower = submit(folder, f"-A lab --gres=gpu:2 {SLEEP}")
    await_state(folder, borrower, "RUNNING")
    owner = submit(folder, f"-A owner --gres=gpu:1 {SLEEP}")
    await_state(folder, owner, "RUNNING")
    await_state(folder, borrower, "PENDING")
    cases.sh(f"scancel {owner}", folder)
    await_state(folder, borrower, "RUNNING")
    cases.sh(f"scancel {borrower}", folder)


def imported_weights_order_the_jobs(folder: pathlib.Path) -> None:
    expect_match(folder, "sprio -w 2>&1", "has no priority weights", code=1)
    (folder / "slurm.conf").write_text("PriorityWeightJobSize=6400\n")
    cases.sh("xce import slurm.conf --apply", folder)
    blocker = submit(folder, f"-p short -N2 --exclusive {SLEEP}")
    await_state(folder, blocker, "RUNNING")
    small = submit(folder, f"-p short {SLEEP}")
    wide = submit(folder, f"-p short -N2 -c16 {SLEEP}")
    eventually(folder, "sprio -wh -o '%i %A %J'", "Weights 0 6400")
    eventually(folder, "sprio -h -o '%i %Y %J'", f"{small} 850 850\n{wide} 3200 3200")
    expect_match(folder, "scontrol show config", r"PriorityWeightJobSize += 6400")
    expect_match(folder, "sprio", r"PRIORITY +SITE +JOBSIZE$")
    cases.sh(f"scancel {blocker}", folder)
    await_state(folder, wide, "RUNNING")
    expect(folder, f"squeue -h -j {small} -o %T", "PENDING")
    cases.sh(f"scancel {small} {wide}", folder)


ALL = [
    a_job_starts_in_the_partition_that_has_room,
    a_trial_considers_every_partition,
    a_fraction_needs_only_its_part_of_a_budget,
    a_qos_preempts_after_the_minimum_run_time,
    an_account_takes_its_guarantee_back,
    imported_weights_order_the_jobs,
]

if __name__ == "__main__":
    sys.exit(cases.run([(case.__name__, case) for case in ALL]))
