#!/usr/bin/env python3
"""The reported release, the queues' defaults for srun, and refusals at limits. Run it in a site."""

import pathlib
import sys

import cases
from checks import expect, expect_match

ONE_HOST_STEP = (
    "sbatch -QW -N2 --exclusive --ntasks-per-node=1 -o out"
    " --wrap 'srun --overlap -N1 -w $SLURMD_NODENAME echo driver'"
)
# Rank 0 ends at once with the code in $1, and rank 1 a little later or never.
UNEVEN_TASKS = "-Q -n2 sh -c '[ $SLURM_PROCID = 1 ] || exit $1; sleep $2; echo finished' sh"


def the_variable_overrides_the_setting(folder: pathlib.Path) -> None:
    expect(folder, "xce cluster slurm-release; sinfo -V", "24.11\nslurm 24.11.5")
    cases.sh("xce cluster slurm-release 25.05", folder)
    try:
        for command in ("sinfo -V", "scontrol version", "sacctmgr version"):
            expect_match(folder, command, r"\Aslurm 25\.05\.\d+$")
        expect_match(folder, "scontrol show config", r"^SLURM_VERSION += 25\.05\.\d+$")
        expect_match(folder, "xce config export", '^slurm_release = "25.05"$')
        expect(folder, "XCE_SLURM_RELEASE=24.11 sinfo -V", "slurm 24.11.5")
        expect(folder, "XCE_MASTERS=127.0.0.1:0 sinfo -V", "slurm 24.11.5")
    finally:
        cases.sh("xce cluster slurm-release 24.11", folder)
    for refused in ("24", "24.05"):
        variable = f"XCE_SLURM_RELEASE={refused} sinfo -V"
        expect_match(folder, variable, r"XCE_SLURM_RELEASE: .*24\.11", code=1)
        expect_match(folder, f"xce cluster slurm-release {refused}", r"24\.11", code=2)


def a_step_on_one_host_has_that_hosts_tasks(folder: pathlib.Path) -> None:
    expect(folder, f"{ONE_HOST_STEP}; cat out", "driver")


def the_helper_of_mpirun_gets_all_cpus(folder: pathlib.Path) -> None:
    helper = "srun -n1 $OMPI_MCA_plm_slurm_args printenv SLURM_CPUS_ON_NODE"
    salloc = "salloc -Q -N1 -n2 -c2"
    expect(folder, f"{salloc} srun -n1 printenv SLURM_CPUS_ON_NODE", "2")
    expect(folder, f"{salloc} sh -c '{helper}'", "4")


def a_range_of_hosts_grows_despite_tasks_per_socket(folder: pathlib.Path) -> None:
    job = "salloc -Q -N1-2 --ntasks-per-node=2 --ntasks-per-socket=4 printenv SLURM_NTASKS"
    expect(folder, job, "4")


def packing_exceeds_tasks_per_node(folder: pathlib.Path) -> None:
    step = "srun -m block,pack printenv SLURM_STEP_TASKS_PER_NODE | uniq"
    expect(folder, f"salloc -Q -N2 --ntasks-per-node=2 --exclusive {step}", "4")


def the_import_takes_the_release_of_the_installed_slurm(folder: pathlib.Path) -> None:
    expect_match(folder, "xce import /dev/null", "use --slurm-release")
    (folder / "slurmctld").write_text("#!/bin/sh\necho slurm-wlm 25.05.3\n")
    (folder / "slurmctld").chmod(0o755)
    try:
        cases.sh("PATH=$PWD:$PATH xce import /dev/null --apply", folder)
        expect(folder, "xce cluster slurm-release", "25.05")
    finally:
        cases.sh("xce import /dev/null --slurm-release 24.11 --apply", folder)
    expect(folder, "xce cluster slurm-release", "24.11")


def a_queue_gives_srun_its_defaults(folder: pathlib.Path) -> None:
    cases.sh("xce queue add strict --kill-on-bad-exit yes", folder)
    cases.sh("scontrol create PartitionName=hasty Nodes=ALL WaitTime=1", folder)
    count = "2>&1 | grep -c finished || true"
    expect(folder, f"srun -p strict {UNEVEN_TASKS} 1 600 {count}", "0")
    expect(folder, f"srun -p strict -K0 {UNEVEN_TASKS} 1 0.5 {count}", "1")
    expect(folder, f"srun -p hasty {UNEVEN_TASKS} 0 600 {count}", "0")
    expect(folder, f"srun -p hasty -W0 {UNEVEN_TASKS} 0 1.5 {count}", "1")
    expect_match(folder, "scontrol show partition hasty", "WaitTime=1$")


def a_submit_limit_is_named_as_in_slurm(folder: pathlib.Path) -> None:
    cases.sh("sacctmgr -i add qos few set MaxSubmitJobsPU=3", folder)
    expect_match(
        folder,
        "sbatch -q few -a 1-4 -H --wrap true",
        r"alone has 4; submit fewer at once\nsbatch: error: QOSMaxSubmitJobPerUserLimit$",
        code=1,
    )


def main() -> int:
    every_case = (
        the_variable_overrides_the_setting,
        a_step_on_one_host_has_that_hosts_tasks,
        the_helper_of_mpirun_gets_all_cpus,
        a_range_of_hosts_grows_despite_tasks_per_socket,
        packing_exceeds_tasks_per_node,
        the_import_takes_the_release_of_the_installed_slurm,
        a_queue_gives_srun_its_defaults,
        a_submit_limit_is_named_as_in_slurm,
    )
    return int(cases.run([(case.__name__, case) for case in every_case]))


if __name__ == "__main__":
    sys.exit(main())
