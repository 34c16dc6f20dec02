#!/usr/bin/env python3
"""Prints Slurm's answers for the seeds in the arguments, as one line of JSON per seed.

Run it in new network, mount, host name and process namespaces. Only slurmctld runs: its nodes are
cloud nodes that never finish booting, and "sbatch --test-only" names the ones that it would choose.
"""

import datetime
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

import layouts
from commands import Answer, attempt, output, wait_for

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
ROOT = CACHE / "xce/slurm-26.05"
SETTINGS = f"""
ClusterName=blocks
SlurmctldHost=localhost
SlurmUser=root
AuthType=auth/slurm
CredType=cred/slurm
StateSaveLocation=/run/state
SlurmctldPidFile=/run/slurmctld.pid
MailProg=/usr/bin/true
SelectType=select/cons_tres
TopologyPlugin=topology/block
SchedulerParameters=sched_min_interval=0,batch_sched_delay=0
ResumeProgram=/usr/bin/true
SuspendProgram=/usr/bin/true
SuspendTime=3600
ResumeTimeout=3600
NodeName=n[1-{layouts.HOSTS}] CPUs=2 RealMemory=4000 State=CLOUD
PartitionName=normal Nodes=ALL Default=YES
"""
JOB = ("-c2", "--output=/dev/null", "--wrap=true")


def in_root(*command: str) -> tuple[str, ...]:
    return ("chroot", str(ROOT), *command)


def prepare_machine() -> None:
    output("ip", "link", "set", "lo", "up")
    # With only 127.0.0.1, getaddrinfo() considers IPv4 unconfigured.
    output("ip", "address", "add", "127.0.0.2/8", "dev", "lo")
    output("hostname", "localhost")
    for name in ("etc", "run"):
        output("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", str(ROOT / name))
    for name in ("dev", "proc"):
        output("mount", "--rbind", f"/{name}", str(ROOT / name))
    etc = ROOT / "etc"
    (etc / "slurm").mkdir()
    (etc / "hosts").write_text("127.0.0.1 localhost\n")
    (etc / "passwd").write_text("root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\n")
    (etc / "group").write_text("root:x:0:\n")
    (etc / "slurm/slurm.conf").write_text(SETTINGS)
    (etc / "slurm/slurm.key").touch(mode=0o600)
    (etc / "slurm/slurm.key").write_bytes(os.urandom(1024))


def try_job(layout: layouts.Layout, options: str) -> Answer:
    done = attempt(*in_root("sbatch", "--test-only", "-t10", *options.split(), *JOB))
    found = re.search(r"to start at (\S+) .*on nodes (\S+)", done.stderr)
    if found is None:
        if not re.search("allocation failure|--segment", done.stderr):
            raise RuntimeError(f"sbatch {options}: {done.stderr}")
        return "refused"
    start = datetime.datetime.fromisoformat(found[1] + "+00:00")
    if start > datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=2):
        return "waits"
    hosts = output(*in_root("scontrol", "show", "hostnames", found[2]))
    return layout.hosts_per_block(hosts.split())


def play(layout: layouts.Layout) -> list[Answer]:
    (ROOT / "etc/slurm/topology.conf").write_text(layout.topology_conf())
    shutil.rmtree(ROOT / "run/state", ignore_errors=True)
    with (ROOT / "run/log").open("w") as log:
        controller = subprocess.Popen(in_root("slurmctld", "-D", "-c"), stdout=log, stderr=log)
    try:
        wait_for("slurmctld", lambda: attempt(*in_root("sinfo", "-h")).stdout)
        for host in layout.busy_hosts():
            output(*in_root("sbatch", "-t1-0", "-w", host, *JOB))
        pending = in_root("squeue", "-h", "-t", "PD")
        wait_for("the first jobs to start", lambda: "" if output(*pending) else "started")
        return [try_job(layout, options) for options in layout.jobs]
    except (RuntimeError, TimeoutError):
        sys.stderr.write((ROOT / "run/log").read_text()[-2000:])
        raise
    finally:
        controller.kill()
        controller.wait()


def main() -> None:
    os.environ["TZ"] = "UTC"
    prepare_machine()
    for seed in sys.argv[1:]:
        print(json.dumps(play(layouts.generate(int(seed)))))


if __name__ == "__main__":
    main()
