"""Checks with file systems that are frozen or full."""

from collections.abc import Iterator
from contextlib import contextmanager

from deploy import as_user
from host import JOBS_CGROUP, SHARED, Host, expect, expect_in
from machine import CheckError

DISK = "/var/tmp/small.img"
# The controller allocates its log in files of 8 MiB, which these scripts use up.
LARGE_SCRIPT = "(echo '#!/bin/true'; openssl rand -base64 700000) > /home/ann/large.sh"
MAX_LARGE_SCRIPTS = 30


@contextmanager
def _own_disk(host: Host, directory: str, unit: str | None = None) -> Iterator[None]:
    """Moves a directory to a small ext4 file system and back. `unit` is the daemon that uses it."""
    stop, start = (f"systemctl {verb} {unit}" if unit else ":" for verb in ("stop", "start"))
    host.sh(f"""{stop}; mkdir -p {directory}; mv {directory} {directory}.aside; mkdir {directory}
        mkfs.ext4 -q -F -m 0 {DISK} 256M; mount -o loop {DISK} {directory}
        rmdir {directory}/lost+found; cp -a {directory}.aside/. {directory}
        rm -r {directory}.aside; {start}""")
    try:
        yield
    finally:
        host.sh(f"""{stop}; rm -f {directory}/filler; cp -a {directory} {directory}.aside
            umount --lazy {directory}; rm {DISK}; mv -T {directory}.aside {directory}; {start}""")


def _fill(host: Host, directory: str) -> None:
    # fallocate keeps the blocks that it got before it failed.
    fill = f"fallocate -l 1G {directory}/filler || cat /dev/zero >> {directory}/filler"
    expect_in("No space left", host.machine.attempt(fill)[1])


def frozen_file_system(host: Host) -> None:
    """A process that survives SIGKILL drains its host, and keeps its GPUs from the next job."""
    host.sh("for n in 0 1; do mknod -m 666 /dev/nvidia$n c 195 $n; done")
    host.configure(gres="gpu:2")
    bystander = host.start(user="bob")
    with _own_disk(host, "/frozen"):
        host.sh(f"chmod 1777 /frozen; rm -f {SHARED}/writer")
        script = f"echo $$ > {SHARED}/writer; while :; do echo line; sleep 1; done"
        stuck = host.submit(script, "--gres gpu:2 -o /frozen/out")
        host.until("[ -s /frozen/out ]")
        pid = host.sh(f"cat {SHARED}/writer")
        try:
            host.sh("fsfreeze --freeze /frozen")
            host.until(f"grep -q '^State:.D' /proc/{pid}/status")
            following = host.submit(f"[ ! -e /proc/{pid}/fd/1 ]", "--gres gpu:2", user="bob")
            host.sh(f"xce kill {stuck}")
            expect(host.ended(stuck)["state"], "KILLED")
            host.expect_waiting_because(following, f"of job {stuck} cannot be killed")
            host.sh("systemctl restart xce-worker")
            host.finish(bystander)
            host.expect_waiting_because(following, f"of job {stuck} cannot be killed")
        finally:
            host.sh("fsfreeze --unfreeze /frozen")
            host.machine.attempt(f"xce kill {stuck}")
            host.sh("rm /dev/nvidia[01]")
        expect(host.ended(following)["state"], "COMPLETED")
        host.until(f"! ls -d {JOBS_CGROUP}/job.{stuck}.* 2> /dev/null")
        expect(host.record()["state"], "UP")


def full_worker_disk(host: Host) -> None:
    """A worker whose disk is full drains its host, loses no result, and resumes unaided."""
    data = "/var/lib/xce/worker"
    host.configure()
    with _own_disk(host, data, "xce-worker"):
        first, second = host.start(), host.start("--requeue")
        _fill(host, data)
        waiting = host.submit("echo ran")
        host.expect_waiting_because(waiting, data)
        host.finish(first)
        host.sh("systemctl restart xce-worker")
        host.finish(second)
        host.sh(f"rm {data}/filler")
        expect(host.output(waiting), "ran")


def full_controller_disk(host: Host) -> None:
    """A controller whose disk is full stops accepting jobs, loses none, and resumes unaided."""
    data = "/var/lib/xce/controller"
    submit = as_user("ann", "xce submit --quiet --hold --deadline 20 large.sh")
    host.configure()
    with _own_disk(host, data, "xce-controller"):
        running = host.start()
        _fill(host, data)
        accepted = []
        while (reply := host.machine.attempt(f"{LARGE_SCRIPT}; {submit}"))[0] == 0:
            accepted.append(int(reply[1].split()[-1]))
            if len(accepted) > MAX_LARGE_SCRIPTS:
                raise CheckError("the controller accepts more jobs than its disk can hold")
        expect_in("No space left on device", host.machine.attempt("xce cluster status")[1])
        host.expect_alive(running)
        host.sh(f"rm {data}/filler")
        host.finish(running)
        expect(host.run("echo ran"), "ran")
    # The controller has restarted, and has read these from its disk. Their full records, with the
    # scripts, are longer than a reply from the machine can be.
    ids = " ".join(map(str, accepted))
    rows = host.sh(f"xce jobs --state held {ids} 2> /dev/null").splitlines()[1:]
    expect(sorted(int(row.split()[0]) for row in rows), accepted)
    host.sh(f"xce kill {ids}")
