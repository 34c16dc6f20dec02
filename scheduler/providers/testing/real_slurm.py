"""Debian's Slurm with one host and no database. It ends with the namespaces of isolated.sh."""

import os
import socket
import subprocess
from pathlib import Path

from calls import free_port, wait_for

USER = 4242  # an ordinary user
DIR = Path("/run/slurm")
CONFIG = """
ClusterName=outer
SlurmctldHost=login(127.0.0.1)
SlurmctldPort={ports[0]}
SlurmdPort={ports[1]}
SlurmUser=root
StateSaveLocation={dir}/state
SlurmdSpoolDir={dir}/spool
SlurmctldLogFile={dir}/slurmctld.log
SlurmdLogFile={dir}/slurmd.log
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MailProg=/bin/true
EnforcePartLimits=ALL
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU_Memory
SchedulerParameters=sched_interval=1,sched_min_interval=0,batch_sched_delay=0
SlurmdParameters=config_overrides
PreemptType=preempt/partition_prio
PreemptMode=CANCEL
DefMemPerCPU=10
GresTypes=gpu
NodeName=login NodeAddr=127.0.0.1 CPUs=16 CoresPerSocket=16 RealMemory=64000 Gres=gpu:h100:2
PartitionName=normal Nodes=login Default=YES GraceTime=600
PartitionName=hidden Nodes=login Hidden=YES
PartitionName=urgent Nodes=login PriorityTier=2
"""


def run(*command, user=None):
    return subprocess.check_output(command, text=True, cwd="/", user=user, group=user).strip()


def start():
    """Returns when the host is idle. Slurm's commands are then in /usr/bin."""
    for folder in (DIR / "state", DIR / "spool", Path("/run/munge")):
        folder.mkdir(parents=True)
    lower = f"lowerdir={os.environ['UNPACKED_SLURM']}/usr:/usr"
    run("mount", "-t", "overlay", "-o", lower, "overlay", "/usr")
    run("cp", "-a", "/etc", DIR / "etc")
    run("mount", "--bind", DIR / "etc", "/etc")
    socket.sethostname("login")
    run("ip", "address", "add", "127.0.0.11/8", "dev", "lo")  # or getaddrinfo finds no IPv4
    Path("/etc/hosts").write_text("127.0.0.1 localhost login\n")
    for path, entry in (("passwd", f"{USER}:{USER}::/run/tmp:/bin/sh"), ("group", f"{USER}:")):
        with open(f"/etc/{path}", "a") as file:
            print(f"guest:x:{entry}", file=file)
    etc = Path("/etc/slurm")
    etc.mkdir(exist_ok=True)
    (etc / "slurm.conf").write_text(CONFIG.format(dir=DIR, ports=(free_port(), free_port())))
    (etc / "cgroup.conf").write_text("CgroupPlugin=disabled\n")
    (etc / "gres.conf").write_text(f"Name=gpu Type=h100 File={DIR}/gpu[0-1]\n")
    for index, minor in enumerate(("3", "5")):
        run("mknod", DIR / f"gpu{index}", "c", "1", minor)
    (DIR / "munge.key").touch(mode=0o600)
    (DIR / "munge.key").write_bytes(os.urandom(256))
    files = [f"--{name}-file={DIR}/munge.{name}" for name in ("key", "log", "seed")]
    run("munged", "--force", *files)
    run("slurmctld")
    run("slurmd")
    wait_for("Slurm's host is idle", lambda: run("sinfo", "-h", "-pnormal", "-o%T") == "idle")


def jobs():
    """Returns the states of the jobs that have not ended, by their IDs."""
    return dict(line.split() for line in run("squeue", "-ah", "-o%i %T").splitlines())
