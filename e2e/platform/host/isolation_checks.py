"""Checks of the limits that the kernel enforces on a job."""

from host import JOBS_CGROUP, SHARED, STEP, Host, expect, expect_in
from machine import wait_for

HOG = "dd if=/dev/zero of=/dev/null bs=200M count=1000"
SECOND_CPU = "/sys/devices/system/cpu/cpu1/online"
TRACING = "/sys/kernel/tracing"
# The fake GPUs have no driver, so opening a permitted one fails with another error.
OPEN_GPUS = """for n in 0 1; do
  if cat /dev/nvidia$n 2>&1 | grep -q 'not permitted'; then echo closed; else echo open; fi
done"""


def _expect_memory_limit(host: Host) -> None:
    record = host.ended(host.submit(HOG))
    expect(record["state"], "FAILED")
    expect_in("more than its 64 MiB", record["reason"])


def memory_limit(host: Host) -> None:
    """The kernel kills a job that exceeds its memory."""
    host.configure()
    expect_in("memory: cgroup", host.unit("xce-worker", "StatusText"))
    host.wait_for_enforcement(memory="cgroup")
    row = host.sh("xce hosts --limits").splitlines()[-1]
    expect(row.split(), ["ctl1", "cgroup", "cgroup", "quota", "cgroup", "shared"])
    _expect_memory_limit(host)


def short_jobs(host: Host) -> None:
    """Each task of an array starts inside a new cgroup, without a move, and leaves none behind."""
    tasks = 12
    report = (
        "IFS=: read -r _ _ path < /proc/self/cgroup;"
        " read -r limit < /sys/fs/cgroup$path/memory.max;"
        f" echo $XCE_JOB_ID ${{path##*/}} $limit >> {SHARED}/short_jobs"
    )
    host.configure()
    host.sh(f"rm -f {SHARED}/short_jobs; : > {TRACING}/trace")
    host.sh(f"echo cgroup_mkdir cgroup_attach_task > {TRACING}/set_event")
    try:
        array = host.submit(report, f"--array 1-{tasks} -o /dev/null")
        jobs = range(array + 1, array + 1 + tasks)
        expect([host.ended(job)["state"] for job in jobs], ["COMPLETED"] * tasks)
    finally:
        host.sh(f": > {TRACING}/set_event")
    rows = sorted(line.split() for line in host.sh(f"cat {SHARED}/short_jobs").splitlines())
    expect(
        [(job, cgroup.rsplit(".", 1)[0], int(limit)) for job, cgroup, limit in rows],
        sorted((str(job), f"job.{job}.1", 64 << 20) for job in jobs),
    )
    events = host.sh(f"grep -F /job. {TRACING}/trace")
    expect((events.count("cgroup_mkdir"), events.count("cgroup_attach_task")), (tasks, 0))
    leftovers = f"find {JOBS_CGROUP} -name 'job.*' 2> /dev/null || true"
    wait_for("the cgroups to be removed", lambda: not host.sh(leftovers).strip())


def device_isolation(host: Host) -> None:
    """A job and its steps can open only the GPUs that the job was given."""
    host.sh(f"cat > {SHARED}/gpus.sh <<'END'\n{OPEN_GPUS}\nEND")
    host.sh("for n in 0 1; do mknod -m 666 /dev/nvidia$n c 195 $n; done")
    try:
        host.configure(gres="gpu:2")
        first = host.start("--gres gpu:1", f"sh {SHARED}/gpus.sh")
        second = host.run(f"sh {SHARED}/gpus.sh; {STEP} sh {SHARED}/gpus.sh", "--gres gpu:1")
        expect(second.split(), ["closed", "open"] * 2)
        expect(host.run(f"sh {SHARED}/gpus.sh").split(), ["closed", "closed"])
        host.finish(first)
        expect(host.output(first.id).split(), ["open", "closed"])
    finally:
        host.sh("rm /dev/nvidia[01]")


def cpuset(host: Host) -> None:
    """Open MPI keeps the ranks of two jobs on those jobs' own CPUs."""
    script = "echo $XCE_CORES; mpirun.openmpi -n 1 sed -n 's/Cpus.*list://p' /proc/self/status"
    host.sh(f"echo 1 > {SECOND_CPU}")
    try:
        host.configure(cpus=None)
        host.wait_for_enforcement(cpus="cpuset")
        first = host.start(first=script)
        expect(host.run(script).split(), ["1", "1"])
        host.finish(first)
        expect(host.output(first.id).split(), ["0", "0"])
    finally:
        host.sh(f"echo 0 > {SECOND_CPU}")


def process_limits(host: Host) -> None:
    """Jobs may lock memory and grow their stack, and are not protected from the OOM killer."""
    host.configure()
    limits = host.run(
        "ulimit -l; ulimit -s; cat /proc/self/oom_score_adj /proc/$PPID/oom_score_adj"
    )
    expect(limits.split(), ["unlimited", "unlimited", "0", "-900"])


def reserved_memory(host: Host) -> None:
    """The system's reserve is not offered, and jobs together cannot take it."""
    total_mb = int(host.sh("awk '/MemTotal/ { print int($2 / 1024) }' /proc/meminfo"))
    host.configure()
    expect(int(host.sh(f"cat {JOBS_CGROUP}/memory.max")), (total_mb - 256) << 20)
    host.configure(reserved_memory_mb=total_mb - 100, memory_per_cpu_mb=0)
    # The job requests no memory, and this host gives it no limit of its own.
    record = host.ended(host.submit(HOG, memory_mb=None))
    expect_in("ran out of memory", record["reason"])
    expect(host.record()["memory_mb"], 100)


def logout(host: Host) -> None:
    """A user's logout does not delete the shared memory of that user's job."""
    host.configure()
    job = host.start(first="touch /dev/shm/of-job", user="bob")
    host.sh("ssh bob@localhost 'test -d /run/user/$(id -u)'")
    host.until("! loginctl show-user bob > /dev/null 2>&1")
    host.sh("rm /dev/shm/of-job")
    host.finish(job)


def private_tmp(host: Host) -> None:
    """A job shares /tmp and /dev/shm with its steps only, and both are removed at its end."""
    host.configure(private_tmp="/var/scratch")
    host.wait_for_enforcement(tmp="private")
    write = "echo a > /tmp/mine; echo b > /dev/shm/mine; ln -s /home/ann /tmp/link"
    job = host.start(first=f"{write}; {STEP} cat /tmp/mine /dev/shm/mine")
    host.sh("test ! -e /tmp/mine; test ! -e /dev/shm/mine; systemctl restart xce-worker")
    expect(host.run("find /tmp /dev/shm -mindepth 1"), "")
    expect(host.sh(f"cat /proc/{job.pid}/root/{{tmp,dev/shm}}/mine").split(), ["a", "b"])
    host.finish(job)
    host.until('[ -z "$(ls -A /var/scratch/xce-private.ctl1)" ]')
    expect(host.output(job.id).split(), ["a", "b"])  # also shows that the link was not followed


def missing_controller(host: Host) -> None:
    """Without the memory controller the worker says so, and enforces the limit by polling."""
    host.sh(f"echo -memory > {JOBS_CGROUP}/cgroup.subtree_control")
    try:
        host.configure()
        warnings = host.sh("journalctl -u xce-worker -p warning -n 5 -o cat")
        expect_in("memory: polling", warnings)
        host.wait_for_enforcement(memory="polling")
        _expect_memory_limit(host)
    finally:
        host.sh(f"echo +memory > {JOBS_CGROUP}/cgroup.subtree_control")
