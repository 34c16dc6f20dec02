#!/usr/bin/env python3
"""Weights, whole hosts, counted reservations, minimum sizes and totals of GPUs, through commands.

The site has four hosts, of which n3 and n4 have two GPUs each.
"""

import pathlib
import sys

import cases
from checks import await_state, eventually, expect, expect_match, submit

HOST = "srun --quiet printenv SLURMD_NODENAME"
GPUS = "sh -c 'echo $SLURMD_NODENAME $CUDA_VISIBLE_DEVICES' | sort -u"


def weights(folder: pathlib.Path) -> None:
    cases.sh("scontrol update NodeName=n1 Weight=5; xce host weight 'n[3-4],new' 9", folder)
    expect(folder, "sinfo -h -N -p normal -o %w | xargs", "5 1 9 9")
    expect(folder, HOST, "n2")
    expect_match(folder, "xce host show n1", "Weight +5")
    cases.sh("xce config export >site.toml; scontrol write config slurm.conf", folder)
    expect_match(folder, "grep NodeName=n1 slurm.conf", "Weight=5")
    expect_match(folder, "scontrol update NodeName=n1 Weight=0", "from 1 to", code=1)
    cases.sh("xce host weight 'n[1-4]' 1; xce config apply site.toml", folder)
    expect(folder, "sinfo -h -N -p normal -o %w | xargs", "5 1 9 9")
    cases.sh("xce host weight 'n[1-4],new' 1", folder)


def whole_hosts(folder: pathlib.Path) -> None:
    cases.sh("scontrol create PartitionName=whole Nodes=n4 OverSubscribe=EXCLUSIVE", folder)
    expect_match(folder, "scontrol show partition whole", "OverSubscribe=EXCLUSIVE")
    expect(folder, "salloc -Q -p whole -N1 srun -n2 echo task", "task\ntask")
    expect(folder, "xce run --quiet --queue whole -- printenv CUDA_VISIBLE_DEVICES", "0,1")
    cases.sh("xce queue modify whole --exclusive no", folder)
    expect(folder, "srun --quiet -p whole printenv SLURM_CPUS_ON_NODE", "1")


def counted_reservation(folder: pathlib.Path) -> None:
    create = "scontrol create reservation StartTime=now Duration=60 Users=bob ReservationName="
    cases.sh(f"{create}lab NodeCnt=1 PartitionName=whole", folder)
    expect_match(folder, "scontrol -o show reservation lab", "Nodes=n4 .*PartitionName=whole")
    expect_match(folder, f"{create}more NodeCnt=4", "only 3 suitable hosts", code=1)
    expect_match(folder, f"{create}more Nodes=n[1-2] NodeCnt=1", "either Nodes or NodeCnt", code=1)
    cases.sh("xce reservation modify lab --host-count 2 --hosts-from normal", folder)
    expect_match(folder, "scontrol -o show reservation lab", r"Nodes=n\[1,4\] ")
    cases.sh("xce reservation delete lab", folder)
    cases.sh("scontrol update PartitionName=whole Default=YES", folder)
    cases.sh(f"{create}lab NodeCnt=1", folder)
    expect_match(folder, "scontrol -o show reservation lab", "Nodes=n4 .*PartitionName=whole")
    cases.sh("scontrol update PartitionName=normal Default=YES; xce reservation delete lab", folder)


def cpus_for_memory(folder: pathlib.Path) -> None:
    cases.sh("scontrol create PartitionName=small Nodes=n[1-2] MaxMemPerCPU=4000", folder)
    program = "'srun -c $SLURM_CPUS_PER_TASK printenv SLURM_CPUS_PER_TASK'"
    for options, printed in (
        ("-c4", "9"),
        ("-N2 -c4", "9 9"),
        ("-N1 -n2 -c2", "2 2"),
        ("-N1-2 --ntasks-per-node=2 -c2", "2 2 2 2"),
        ("--exclusive -c8", "8 8"),
    ):
        sbatch = f"sbatch -Q -W -p small --mem=32G -o out {options} --wrap {program}"
        expect(folder, f"{sbatch} > /dev/null; xargs < out", printed)
    show = "printenv SLURM_CPUS_PER_TASK"
    for options, printed in (
        ("-c4 --mem=32G", "9"),
        ("-c1 --mem-per-cpu=8G", "3"),
        ("-c4 --mem=32G : -p small -c1 --mem=20G", "6 6"),  # the last part sets the variable
    ):
        expect(folder, f"srun -Q -p small {options} {show} | sort | xargs", printed)
    sizes = "-p small -c4 --mem=32G : -p small -c1 --mem=20G"
    expect(folder, f"srun -Q {sizes} printenv SLURM_CPUS_ON_NODE | sort | xargs", "6 9")
    expect(folder, f"srun -Q -p small -c1 --mem-per-cpu=8G {show} SLURM_MEM_PER_CPU", "3\n2731")
    expect(folder, f"salloc -Q -p small -c4 --mem=32G sh -c {program}", "9")
    parts = "-p small -c4 --mem-per-cpu=5G : -p small -c1 --mem-per-cpu=8G"
    memory = "printenv SLURM_MEM_PER_CPU SLURM_MEM_PER_CPU_HET_GROUP_1"
    (folder / "parts").write_text(f"#!/bin/sh\nsrun {show}\nsrun --het-group=1 {show}\n{memory}\n")
    for command in (f"sbatch -Q -W -o out {parts} parts >&2", f"salloc -Q {parts} sh parts > out"):
        expect(folder, f"{command}; xargs < out", "8 3 2560 2731")


def unraised_requests(folder: pathlib.Path) -> None:
    find = 'until id=$(squeue -h -n held -o %i); [ -n "$id" ]; do :; done'
    update = "scontrol update JobId=$id NumTasks=1 CPUsPerTask=4; scontrol release $id"
    for size in ("-n4", "-N1 --ntasks-per-node=4"):
        held = f"srun -Q -H -J held {size} -c1 echo ran > out &"
        expect(folder, f"{held} {find}; {update}; wait $!; xargs < out", "ran ran ran ran")
    tasks, cpus = "SLURM_NTASKS_HET_GROUP_1", "SLURM_CPUS_PER_TASK_HET_GROUP_1"
    (folder / "exported").write_text(f"PATH=/usr/bin\0{tasks}=2\0{cpus}=2\0")
    (folder / "parts").write_text(f"#!/bin/sh\nprintenv {tasks} {cpus}\n")
    sbatch = "sbatch -Q -W -o out --export-file=exported -n1 : -n3 -c4 parts"
    expect(folder, f"{sbatch} > /dev/null; xargs < out", "3 4")


def minimum_sizes(folder: pathlib.Path) -> None:
    cases.sh("sacctmgr -i add qos wide MinTRESPerJob=node=2", folder)
    expect(folder, "sacctmgr -nP show qos wide format=MinTRES", "node=2")
    expect_match(folder, "sbatch --qos=wide --wrap true", "QOS", code=1)
    expect_match(folder, "! xce submit --qos wide -- true", "at least 2 hosts")
    await_state(folder, submit(folder, "--qos=wide -N2 --wrap true"), "COMPLETED")


def total_of_gpus(folder: pathlib.Path) -> None:
    other = submit(folder, "-w n3 --gres=gpu:1 --wrap 'sleep 300'")
    await_state(folder, other, "RUNNING")
    for options in ("-N1-2 --gpus=3", "-N2 -G3", "-G3", "-n3 -G3", "-G3 --cpus-per-gpu=1"):
        expect_match(folder, f"srun --quiet {options} {GPUS}", r"\An3 1\nn4 ")
    expect(folder, f"salloc -Q -N1-2 --gpus=3 --mem-per-gpu=100M srun {GPUS}", "n3 1\nn4 0,1")
    run = "xce run --quiet --total-gpus 3 --label -- printenv CUDA_VISIBLE_DEVICES"
    expect(folder, f"{run} | cut -c4- | sort", "0,1\n1")
    waiting = submit(folder, "-N1-4 --gpus=4 --mem-per-gpu=100M --wrap true")
    expect_match(folder, f"scontrol show job {waiting}", "(?s)mem=400M.*TresPerJob=gres.gpu:4")
    eventually(folder, f"squeue -h -j {waiting} -o %r", "Resources")
    cases.sh(f"scancel {other}", folder)
    await_state(folder, waiting, "COMPLETED")


def in_order(folder: pathlib.Path) -> None:
    """These share the hosts."""
    weights(folder)
    whole_hosts(folder)
    counted_reservation(folder)
    cpus_for_memory(folder)
    unraised_requests(folder)
    minimum_sizes(folder)
    total_of_gpus(folder)


if __name__ == "__main__":
    sys.exit(cases.run([("host_choice", in_order)]))
