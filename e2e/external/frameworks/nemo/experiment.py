"""Runs a task on two hosts, and then a heterogeneous group of two tasks that need its results."""

import pathlib

import nemo_run as run

HERE = pathlib.Path.cwd()
COUNT = "echo count $(sort -u half.* | wc -l) on GPUs $CUDA_VISIBLE_DEVICES > result.0"
SUM = "echo sum $(($(cat half.* | paste -sd+))) on GPUs $CUDA_VISIBLE_DEVICES > result.1"


def slurm(**options: object) -> run.SlurmExecutor:
    return run.SlurmExecutor(
        account="lab",
        partition="normal",
        tunnel=run.LocalTunnel(job_dir=str(pathlib.Path.home() / ".nemo_run/experiments")),
        additional_parameters={"kill_on_invalid_dep": "yes"},
        packager=run.Packager(),
        wait_time_for_group_job=0,
        monitor_group_job=False,
        **options,
    )


def script(command: str) -> run.Script:
    return run.Script(inline=f"cd {HERE} && {command}")


with run.Experiment("sums") as experiment:
    halves = experiment.add(
        script("seq $((SLURM_PROCID + 1)) 2 100 > half.$SLURM_NODEID"),
        executor=slurm(nodes=2),
        name="halves",
    )
    experiment.add(
        [script(COUNT), script(SUM)],
        executor=[
            slurm(heterogeneous=True, gpus_per_node=2),
            slurm(heterogeneous=True, gpus_per_node=1),
        ],
        name="totals",
        dependencies=[halves],
    )
    experiment.run()

for name, task in experiment.status(return_dict=True).items():
    print(name, task["status"])
