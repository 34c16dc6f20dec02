"""A timeline's batch script and its tasks. They log their variables and signals, and use no CPU.

usage: job.py NAME batch [--step] | job.py NAME task

SIGTERM kills the process. Real-time signal N makes it exit with code N.
"""

import os
import signal
import sys

SIGNALS = {signal.Signals[f"SIG{name}"] for name in "CONT HUP INT TERM TSTP USR1 USR2".split()}
EXITS = set(range(signal.SIGRTMIN, signal.SIGRTMIN + 4))
VARIABLES = """
    SLURM_RESTART_COUNT SLURM_JOB_NAME SLURM_JOB_PARTITION SLURM_JOB_ACCOUNT SLURM_JOB_NODELIST
    SLURM_JOB_RESERVATION SLURM_MEM_PER_NODE SLURM_CPUS_ON_NODE SLURM_ARRAY_TASK_COUNT
""".split()


def main(job: str, role: str, step: str = "") -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS | EXITS)
    env = os.environ
    task = f"_{env['SLURM_ARRAY_TASK_ID']}" if "SLURM_ARRAY_TASK_ID" in env else ""
    process = f"{job}{task}.{role}{env['SLURM_PROCID'] if role == 'task' else ''}"

    def log(kind: str, *words: object) -> None:
        with open("log", "a") as file:
            print(kind, process, *words, file=file)

    values = [f"{name}={env[name]}" for name in VARIABLES if name in env]
    if "SLURM_JOB_END_TIME" in env:
        limit_s = int(env["SLURM_JOB_END_TIME"]) - int(env["SLURM_JOB_START_TIME"])
        values.append(f"minutes={round(limit_s / 60)}")
    log("start", os.getpid(), *values)
    if step:
        command = ["srun", sys.executable, "-IS", __file__, job, "task"]
        os.posix_spawnp("srun", command, env, setsigmask=())
    number = 0
    while number != signal.SIGTERM and number not in EXITS:
        number = signal.sigwait(SIGNALS | EXITS)
        if number in SIGNALS:
            log("signal", signal.Signals(number).name)
    if step:
        os.wait()
    if number == signal.SIGTERM:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {number})
        signal.raise_signal(number)
    sys.exit(number - signal.SIGRTMIN)


if __name__ == "__main__":
    main(*sys.argv[1:])
