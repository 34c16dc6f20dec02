#!/usr/bin/env python3
"""Heterogeneous jobs and steps, in a site with four hosts."""

import pathlib
import sys

import cases
from checks import AS_NOBODY, eventually, expect, expect_match, submit

# The forms that TorchX and NeMo Run write.
SCRIPT = """#!/bin/bash
#SBATCH --job-name=a --requeue --ntasks-per-node=1 --cpus-per-task=2 --mem=100 -p short
#SBATCH hetjob
#SBATCH --job-name=b --requeue --nodes=2 --ntasks=3 --mem=100 --nodelist=n[3-4]
scontrol show hostnames=$SLURM_JOB_NODELIST_HET_GROUP_1 | xargs
srun --het-group=1 printenv SLURM_JOB_NODELIST | uniq -c | xargs
say='echo $0 $SLURM_PROCID/$SLURM_NTASKS $X'
srun --output=a.out --export=ALL,X=1 sh -c "$say" a : --output=b.out --export=ALL,X=2 sh -c "$say" b
"""


def script_with_two_parts(folder: pathlib.Path) -> None:
    (folder / "job.sh").write_text(SCRIPT)
    job = submit(folder, "--wait -o out job.sh")
    expect(folder, "cat out", "n3 n4\n3 n[3-4]")
    expect(folder, "sort a.out b.out", "a 0/4 1\nb 1/4 2\nb 2/4 2\nb 3/4 2")
    steps = " ".join(job + end for end in ("+0", "+0.batch", "+0.1", "+1", "+1.0", "+1.1"))
    eventually(folder, f"sacct -j {job} -nP -o jobid | xargs", steps)
    second = int(job) + 1
    fields = "jobidraw,jobname,partition,alloccpus,state"
    eventually(folder, f"sacct -j {second} -XnP -o {fields}", f"{second}|b|normal|3|COMPLETED")


def parts_are_controlled_together(folder: pathlib.Path) -> None:
    job = submit(folder, "-o /dev/null --requeue -n1 : -n2 --wrap 'sleep 100'")
    second = int(job) + 1
    rows = f"squeue -h -j {job} -o '%i %A %C %t' | sort"
    eventually(folder, rows, f"{job}+0 {job} 1 R\n{job}+1 {second} 2 R")
    record = f"JobId={second} HetJobId={job} HetJobOffset=1 "
    expect_match(folder, f"scontrol show job {job}+1", record)
    expect(folder, f"srun --jobid={second} -n2 echo in", "in\nin")
    expect_match(folder, f"scancel {second}", f"specify job {job}$", code=1)
    cases.sh(f"scontrol requeue {job}", folder)
    eventually(folder, f"scontrol -o show job {job} | grep -c 'RUNNING.*Restarts=1'", "2")
    cases.sh(f"scancel {job}+0", folder)
    eventually(folder, rows, "")


def a_filter_for_a_later_part_cancels_nothing(folder: pathlib.Path) -> None:
    job = submit(folder, "-H -o /dev/null -t 5 -J lead : -J later -p short -t 5 --wrap true")
    expect(folder, "scancel -n lead -p short", "")
    expect_match(folder, "scancel -n later", f"specify job {job}$", code=1)
    expect(folder, f"squeue -h -j {job} -o %t", "PD\nPD")
    expect(folder, "scancel -n lead", "")
    eventually(folder, f"squeue -h -j {job} -o %t", "")


def parts_cannot_require_the_same_host(folder: pathlib.Path) -> None:
    expect_match(folder, "sbatch -w n[1-2] : -w n2 --wrap true", "require host n2", code=255)


def salloc_and_ordinary_jobs(folder: pathlib.Path) -> None:
    expect(folder, "salloc -Q -n1 : -n2 srun -l --het-group=1 echo b | sort", "0: b\n1: b")
    expect(folder, "salloc -Q -N2 srun -l echo a : echo b | sort", "0: a\n1: b")
    expect_match(folder, "salloc -Q -N1 srun true : true", "needs hosts of its own", code=1)


def parts_share_some_settings(folder: pathlib.Path) -> None:
    say = "sh -c 'echo $SLURM_CPUS_PER_TASK $SLURM_JOB_NODELIST $SLURM_STEP_TASKS_PER_NODE'"
    expect(folder, f"srun -Q -w n2 -c2 {say} : -w n1 -n2 -c3 true", "3 n[1-2] 2,1")
    expect(folder, "sbatch -Q -W -n1 : -o last.out --wrap 'echo a' >/dev/null; cat last.out", "a")


def memory_per_cpu_is_not_inherited(folder: pathlib.Path) -> None:
    job = "salloc -Q -n1 --mem-per-cpu=50 : -n1 sh -c 'echo :$SLURM_MEM_PER_CPU_HET_GROUP_1'"
    expect(folder, job, ":")


def a_step_inherits_the_first_parts_tasks(folder: pathlib.Path) -> None:
    step = "'srun --het-group=1 echo b'"
    job = f"sbatch -Q -W -o out -n3 : -N2 --ntasks-per-node=2 --wrap {step}; grep -c b out"
    expect(folder, job, "3")
    job = f"sbatch -Q -W -o out -n3 : -N1 --wrap {step} || true; cat out"
    expect_match(folder, job, "inherits SLURM_NTASKS=3; give it")


def memory_options_of_parts_conflict(folder: pathlib.Path) -> None:
    for job in (
        "srun -Q --mem=100 : --mem-per-cpu=50 true",
        "salloc -Q --mem-per-cpu=50 : --mem=100 srun : true",
    ):
        expect_match(folder, job, "mutually exclusive", code=1)
    cases.sh("salloc -Q --mem-per-cpu=50 : --mem=100 srun --mem=10 : true", folder)


def a_task_can_start_steps_in_the_job_of_its_srun(folder: pathlib.Path) -> None:
    inner = "sh -c 'env | grep -c ^SLURM_NTASKS_HET; srun --overlap --het-group=1 echo b'"
    expect(folder, f"srun -Q -n1 {inner} : -n2 true", "0\nb\nb")


def each_partition_limits_the_time(folder: pathlib.Path) -> None:
    expect_match(folder, "sbatch -t 11 : -p short --wrap true", "short", code=1)
    expect_match(folder, "sbatch --test-only -t 11 : -p short --wrap true", "short", code=1)


def a_group_admits_a_later_part(folder: pathlib.Path) -> None:
    cases.sh("sacctmgr -i add user nobody account=lab", folder)
    cases.sh("xce queue add members --hosts n4 --allow-groups nogroup", folder)
    cases.sh(
        f"HOME=/ {AS_NOBODY} xce submit --hold --part cpus=1 --part queue=members -- true", folder
    )
    expect(folder, "squeue -h -p members -o %u", "nobody")


def xce_run_starts_the_tasks_of_each_part(folder: pathlib.Path) -> None:
    parts = "--part nodes=2,tasks=3,features=small --part tasks=2,gpus-per-task=1"
    (folder / "task").write_text('echo "$XCE_RANK $XCE_HOST ${CUDA_VISIBLE_DEVICES:--}"\n')
    count = "sort | cut -d' ' -f2 | uniq -c | awk '{print $1}' | xargs"
    step = "sh -c 'xce run --job $XCE_JOB_ID --tasks 5 -- sh task'"
    for command in (f"xce run --quiet {parts} -- sh task", f"xce alloc --quiet {parts} -- {step}"):
        expect(folder, f"{command} >out; cat out | {count}", "2 1 2")
        expect(folder, "sort out | tail -n 2", "3 n4 0\n4 n4 1")
    (folder / "once.sh").write_text("#!/bin/sh\necho once\n")
    expect(folder, f"xce run --quiet {parts} once.sh", "once")


ALL = [
    script_with_two_parts,
    parts_are_controlled_together,
    a_filter_for_a_later_part_cancels_nothing,
    parts_cannot_require_the_same_host,
    salloc_and_ordinary_jobs,
    parts_share_some_settings,
    memory_per_cpu_is_not_inherited,
    a_step_inherits_the_first_parts_tasks,
    memory_options_of_parts_conflict,
    a_task_can_start_steps_in_the_job_of_its_srun,
    each_partition_limits_the_time,
    a_group_admits_a_later_part,
    xce_run_starts_the_tasks_of_each_part,
]

if __name__ == "__main__":
    chosen = [case for case in ALL if case.__name__ in sys.argv[1:]] or ALL
    sys.exit(cases.run([(case.__name__, case) for case in chosen]))
