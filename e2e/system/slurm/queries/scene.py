"""Fills the cluster whose commands are on PATH with the jobs that all queries look at.

The jobs get the same hosts in Slurm and XCE, and all but the last the same IDs. They start and end
in stages that share no second, so that each time can be named after its stage. Then nothing
changes.
"""

import os
import pathlib
import shutil
import subprocess
import time

from query import START_S, SWEEP, Facts

SITE = """
sacctmgr -i add qos high
sacctmgr -i add account physics fairshare=3
sacctmgr -i add account optics parent=physics fairshare=2
sacctmgr -i add account plasma parent=physics
sacctmgr -i add user root account=optics
sacctmgr -i add user daemon account=optics fairshare=4
sacctmgr -i modify user root set qos=normal,high
scontrol update PartitionName=short MaxTime=2:00:00 DefMemPerCPU=100
scontrol update PartitionName=normal DefMemPerCPU=100
scontrol update NodeName=n3 State=DRAIN Reason='bad fan'
scontrol create reservation ReservationName=course Nodes=n4 Accounts=optics StartTime=now \
  Duration=300
scontrol create reservation ReservationName=repair Nodes=n3 Users=root Flags=MAINT \
  StartTime=2037-03-04T08:00:00 Duration=180
"""
# Slurm has the license in slurm.conf, and this account from the start. Its accounts start with the
# QOS "normal", and those of XCE with all.
ONLY_XCE = """
xce license add matlab --total 4
sacctmgr -i add account root description='default root account'
sacctmgr -i add user root account=root qos=normal,high
for account in root lab physics; do sacctmgr -i modify account $account set qos=normal; done
"""
# "until_file NAME" waits for a stage. Each step lasts until the last stage, and so at least 1 s.
SCRIPTS = {
    "until_file": 'until [ -e "$1" ]; do sleep 0.2; done',
    "idle.sh": "exec sleep 3600",
    "wide.sh": "./until_file steps; srun -J solve -N2 -n4 sleep 3600",
    "train.sh": "./until_file steps; srun -J load ./until_file ends; srun -J fit sleep 3600",
    "done.sh": "./until_file steps; srun -n2 ./until_file ends",
    "failed.sh": "./until_file steps; srun ./check.sh; exit 3",
    "check.sh": "./until_file ends; exit 2",
    "tiles.sh": "./until_file ends; exit $((SLURM_ARRAY_TASK_ID - 1))",
}
# By ID. An array's tasks take one ID each in XCE, and in Slurm once all have started.
JOBS = {
    1: "-J wide -w n[1-2] -N2 --ntasks-per-node=2 -t 30 --mem=2G "
    "-o wide.out -e wide-%j.err wide.sh",
    2: "-J filler -p short -w n1 -c14 -t 1:20:00 --no-requeue idle.sh",
    3: "-J train_resnet_50 -A optics -q high --reservation=course --gres=gpu:1 -C big -c2 "
    "--mem-per-cpu=1500 -L matlab:1 -t 2:00:00 train.sh",
    4: "-J done -w n2 -n2 --mem=512M --comment='second try' done.sh",
    5: "-J failed -p short -w n2 -t 10 failed.sh",
    6: "-J cancelled -A optics -w n2 idle.sh",
    7: "-J never -H idle.sh",
    8: "-J held -H -p short -N2 --mem=1G -t 20 -x n3 idle.sh",
    9: "-J after -d afterok:1 -n3 --mem=1536M idle.sh",
    10: "-J late -d afterok:4 -w n2 -t 50 idle.sh",
    11: "-J timed --begin=2037-01-20T12:30:00 -t 1-0 --gpus-per-node=2 idle.sh",
    12: "-J blocked -w n1 -c4 -t 10 idle.sh",
    13: "-J tiles -a 1-3 -w n2 -t 10 tiles.sh",
}
# Its ID is 16, or 17 where the array before it has an ID that none of its tasks has.
SWEEP_OPTIONS = "-J sweep -a 0-5%2 -p short -w n2 -t 40 -o sweep-%A_%a.out idle.sh"
PATIENCE_S = 60
REPORT_MINUTE = 31  # from this minute of an hour on, Slurm's sreport includes the hour


def _sh(command: str) -> str:
    done = subprocess.run(["bash", "-ec", command], capture_output=True, text=True, check=False)
    if done.returncode:
        raise OSError(f"`{command}` exited with {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout.strip()


def _await(command: str, expected: str) -> None:
    """Repeats the command until it prints these words, in any order."""
    end = time.monotonic() + PATIENCE_S
    while sorted((got := _sh(command)).split()) != sorted(expected.split()):
        if time.monotonic() > end:
            raise OSError(f"`{command}` prints {got!r}, not {expected!r}")
        time.sleep(0.2)


def _end_stage(start: int) -> int:
    """Waits for the next second, and returns the last one of the stage."""
    last = int(time.time())
    while int(time.time()) == last:
        time.sleep(0.05)
    return last - start


def _set_up() -> None:
    _sh(SITE)
    if shutil.which("xce"):
        _sh(ONLY_XCE)


def _sweep() -> str:
    return _sh("squeue -h -n sweep -o %F").split()[0]


def _submit() -> None:
    for job, options in JOBS.items():
        if (got := _sh(f"sbatch --parsable {options}")) != str(job):
            raise OSError(f"job {job} got the ID {got}")
        if "tiles" in options:
            _await(f"squeue -h -t R -j {job} -o %K", "1 2 3")
    if (sweep := _sh(f"sbatch --parsable {SWEEP_OPTIONS}")) not in (SWEEP, "17"):
        raise OSError(f"job {SWEEP} got the ID {sweep}")
    _await("squeue -h -t R -o %i", f"1 2 3 4 5 6 13_1 13_2 13_3 {sweep}_0 {sweep}_1")


def _start_steps() -> None:
    pathlib.Path("steps").touch()
    _await(r"squeue -h -s -o %i | sed -n '/\.0/p'", "1.0 3.0 4.0 5.0")
    time.sleep(1.5)  # Slurm samples the usage of a step once per second


def _end_jobs() -> None:
    pathlib.Path("ends").touch()
    _sh("scancel 6 7")
    _await("squeue -h -t R,CG -o %i", "1 2 3 10 {0}_0 {0}_1".format(_sweep()))
    _await("squeue -h -s -j 3,10 -o %i", "3.batch 3.1 10.batch")


def _await_accounting() -> None:
    running = "1 1.batch 1.0 2 2.batch 3 3.batch 3.1 10 10.batch"
    running += " {0}_0 {0}_0.batch {0}_1 {0}_1.batch".format(_sweep())
    _await("sacct -nP -o jobid,state | sed -n 's/|RUNNING//p'", running)
    _await("sacct -nPX -o jobname | sed -n /allocation/p", "")
    _await("squeue -h -t PD -o %r", "JobHeldUser Dependency BeginTime Resources JobArrayTaskLimit")
    _await("squeue -h -j 12 -o %S | tr -d 0-9", "--T::")  # its start has been forecast
    if not shutil.which("xce"):  # Slurm's sreport sees usage only after a rollup
        _sh("TZ=UTC sacctmgr -i rollup $(date -u -d -1hour +%FT%H:00) now+1hour")


def time_zone(moment: int, after_midnight_s: int) -> str:
    """The TZ that gives the moment this local time. The date depends only on `moment`."""
    midnight = (moment - START_S + 43200) // 86400 * 86400
    behind_s = moment - midnight - after_midnight_s
    hours, seconds = divmod(abs(behind_s), 3600)
    return f"LOC{'-' * (behind_s < 0)}{hours}:{seconds // 60}:{seconds % 60}"


def play(folder: pathlib.Path) -> Facts:
    """Changes this process's directory and time zone to those of the scene."""
    os.chdir(folder)
    for name, text in SCRIPTS.items():
        (folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (folder / name).chmod(0o755)
    _end_stage(0)  # the daemons started before the scene
    start = int(time.time())
    os.environ["TZ"] = time_zone(start, START_S)
    time.tzset()
    stages = []
    for stage in (_set_up, _submit, _start_steps, _end_jobs):
        stage()
        stages.append(_end_stage(start))
    _await_accounting()
    arrays = {"13": "13", (sweep := _sweep()): SWEEP}
    for line in _sh(f"squeue -h -r -t all -j 13,{sweep} -o '%A %F'").splitlines():
        task, array = line.split()
        arrays[task] = arrays[array]
    today = time.strftime("%F", time.localtime(start))
    return Facts(start, today, stages, arrays, sweep)
