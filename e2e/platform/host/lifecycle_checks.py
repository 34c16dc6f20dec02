"""Checks of what happens to jobs when the worker, its packages or the machine come and go."""

from artifacts import packages_of_0_7
from deploy import INSTALL_TIMEOUT_S, deploy
from host import SHARED, STEP, Host, WaitingJob, expect, expect_in
from machine import BOOT_TIMEOUT_S, wait_for

# A process that leaves the job's session and environment: only its cgroup identifies it.
ESCAPE = "setsid env -i sleep 7777 &"
ESCAPED = "pgrep -fx 'sleep 7777' > /dev/null"
# /shared, a remote file system that after a boot is mounted only once /run/server-up exists.
LATE_MOUNT = """
install -d -m 1777 /srv/export /shared
echo '/srv/export /shared none bind,_netdev,x-systemd.requires=file-server.service' >> /etc/fstab
printf '%s\\n' [Service] Type=oneshot RemainAfterExit=yes \
  'ExecStart=sh -c "until test -e /run/server-up; do sleep 1; done"' \
  > /etc/systemd/system/file-server.service
touch /run/server-up; systemctl daemon-reload; systemctl start shared.mount
"""


def _start_two(host: Host) -> tuple[WaitingJob, WaitingJob]:
    return host.start(), host.start("--requeue")


def _expect_undisturbed(host: Host, *jobs: WaitingJob) -> None:
    host.expect_alive(*jobs)
    for job in jobs:
        host.finish(job)


def _shepherd_and_guard(host: Host, job: WaitingJob) -> str:
    return host.sh(f"pgrep -d ' ' -x 'xce-(job|guard)-{job.id}'")


def worker_restart(host: Host) -> None:
    """Jobs survive a restart, a stop and start, and kill -9 of the worker."""
    host.configure()
    jobs = _start_two(host)
    host.sh("systemctl restart xce-worker")
    host.sh("systemctl stop xce-worker; systemctl start xce-worker")
    killed = host.unit("xce-worker", "MainPID")
    host.sh(f"kill -9 {killed}")
    wait_for("a new worker", lambda: host.unit("xce-worker", "MainPID") not in {killed, "0"})
    _expect_undisturbed(host, *jobs)


def jobs_unit(host: Host) -> None:
    """Jobs survive a restart of their unit being requested, and the death of its keeper."""
    host.configure()
    job = host.start()
    expect_in("refused", host.machine.attempt("systemctl restart xce-jobs")[1])
    keeper = host.sh("cat /run/xce-jobs/keeper.pid")
    host.sh(f"kill -9 {keeper}; systemctl daemon-reload; systemctl restart xce-worker")
    _expect_undisturbed(host, job)
    # Once the unit is empty, systemd starts it again with a new keeper.
    host.sh("systemctl stop xce-worker")
    host.until("pgrep -x xce-keeper > /dev/null")
    host.sh("systemctl start xce-worker")
    expect(host.run("echo ran"), "ran")


def package_upgrade(host: Host) -> None:
    """Jobs survive an upgrade of the worker's package, which restarts the worker."""
    host.configure()
    jobs = _start_two(host)
    before = host.unit("xce-worker", "MainPID")
    host.sh("dpkg --install xce-worker_*.deb", INSTALL_TIMEOUT_S)
    expect(host.unit("xce-worker", "MainPID") in {before, "0"}, False)
    _expect_undisturbed(host, *jobs)


def nothing_left_behind(host: Host) -> None:
    """No process survives when a job's guard and shepherd die together."""
    host.configure()
    # With the worker stopped the keeper cleans up, and with the keeper stopped the worker does.
    for other in ("$(systemctl show -P MainPID xce-worker)", "$(cat /run/xce-jobs/keeper.pid)"):
        job = host.start("--requeue", f'[ "$XCE_ATTEMPT" != 1 ] || {ESCAPE}')
        host.until(ESCAPED)
        both = _shepherd_and_guard(host, job)
        expect(len(both.split()), 2)
        try:
            host.sh(f"kill -STOP {other} {both}; kill -KILL {both}")
            host.until(f"! {ESCAPED}")
        finally:
            host.sh(f"kill -CONT {other}")
        host.finish(job, attempt=2)


def planned_reboot(host: Host) -> None:
    """xce host reboot waits for the host's job, reboots the machine, and returns it to service."""
    read_boot_id = "cat /proc/sys/kernel/random/boot_id"
    host.configure()
    running = host.start()
    losses = host.record()["losses"]
    host.sh("xce host reboot --all --reason kernel --timeout 1h")
    queued = host.submit(read_boot_id)
    expect(host.record()["reboot"]["phase"], "waiting")
    host.expect_alive(running)
    host.machine.reboot(trigger=f"touch {running.files}.finish")
    host.until("systemctl -q is-active xce-controller && xce hosts > /dev/null 2>&1")
    host.wait_for_state("UP")
    host.finish(running)
    expect(host.output(queued), host.sh(read_boot_id))
    record = host.record()
    expect((record["reboot"], record["losses"]), (None, losses))


def reboot(host: Host) -> None:
    """A reboot stops jobs before file systems, loses them, and starts none before file systems."""
    host.configure()
    host.sh(LATE_MOUNT)
    save = "trap 'sleep 1; echo saved > /shared/$XCE_JOB_ID; exit' TERM"
    plain, requeued = host.start(first=save), host.start("--requeue")
    with_step = host.submit(f"{STEP} sh -c 'touch {SHARED}/step.$XCE_JOB_ID; sleep 7000'")
    host.until(f"[ -e {SHARED}/step.{with_step} ]")
    queued = host.submit("pwd > /home/ann/xce-$XCE_JOB_ID.out", f"-D /shared --afterany {plain.id}")
    try:
        host.machine.reboot()
        host.until("systemctl -q is-active xce-controller && xce hosts > /dev/null 2>&1")
        expect(host.unit("xce-worker", "ActiveState"), "inactive")
    finally:
        host.sh("touch /run/server-up; sed -i /file-server/d /etc/fstab")
    expect(host.sh(f"cat /srv/export/{plain.id}"), "saved")
    for job_id in (plain.id, with_step):
        record = host.ended(job_id)
        expect(record["state"], "LOST")
        expect_in("shutting down", record["reason"])
    expect(host.output(queued), "/shared")
    host.finish(requeued, attempt=2)


def cgroup_v1(host: Host) -> None:
    """On a machine booted with cgroup v1, jobs are limited and survive a restart of the worker."""
    with host.on_cgroup_v1():
        host.configure()
        job = host.start()
        cgroups = host.sh(f"cat /proc/{job.pid}/cgroup")
        expect_in(f":memory:/system.slice/xce-jobs.service/xce/job.{job.id}.", cgroups)
        expect_in(":name=systemd:/system.slice/xce-jobs.service\n", cgroups)
        host.sh("systemctl restart xce-worker")
        _expect_undisturbed(host, job)


def upgrade_from_0_7(host: Host) -> None:
    """Jobs that release 0.7 started survive the upgrade with their limits, until a reboot."""
    deploy(host.machine, packages_of_0_7(), login_file="worker.xce")
    host.configure()
    jobs = _start_two(host)
    until_reboot = host.start(first=f"trap 'touch {SHARED}/saved; exit' TERM")
    host.machine.copy_in(host.packages.glob("*.deb"), "/root/new")
    # The worker goes first: the requeue job's lease would not outlast restarting every daemon
    # under emulation, on a cluster with a single controller.
    host.sh("dpkg --install new/xce_*.deb new/xce-worker_*.deb", INSTALL_TIMEOUT_S)
    host.sh("cp new/*.deb .; systemctl is-active xce-worker xce-jobs")
    limit = f"cat /sys/fs/cgroup$(cut -d: -f3 /proc/{jobs[0].pid}/cgroup)/memory.max"
    expect(int(host.sh(limit)), 64 << 20)
    expect_in("xce-jobs.service", host.run("cat /proc/self/cgroup"))
    host.sh("systemctl restart xce-worker")
    _expect_undisturbed(host, jobs[1])
    host.sh("dpkg --install new/xce-{controller,scheduler,apiserver}_*.deb", INSTALL_TIMEOUT_S)
    _expect_undisturbed(host, jobs[0])
    host.machine.reboot()
    host.sh(f"systemctl is-system-running --wait || true; rm {SHARED}/saved", BOOT_TIMEOUT_S)
    expect(host.ended(until_reboot.id)["state"], "LOST")


def package_removal(host: Host) -> None:
    """Removing the worker's package stops no job, and its unit ends with the last job."""
    host.configure()
    job = host.start()
    try:
        host.sh("dpkg --remove xce-worker", INSTALL_TIMEOUT_S)
        host.expect_alive(job)
        host.sh(f"touch {job.files}.finish")
        host.until("! systemctl -q is-active xce-jobs")
    finally:
        host.sh("dpkg --install xce-worker_*.deb; systemctl start xce-worker", INSTALL_TIMEOUT_S)
    host.finish(job)


def package_purge(host: Host) -> None:
    """Purging all packages stops no job and leaves only data, from which the cluster resumes."""
    host.configure()
    job = host.start()
    packages = host.sh("dpkg-query --show --showformat '${Package} ' 'xce*'").split()
    installed = [name for name in packages if host.machine.attempt(f"dpkg -s {name}")[0] == 0]
    try:
        host.sh(f"dpkg --purge {' '.join(installed)}", INSTALL_TIMEOUT_S)
        host.expect_alive(job)
        host.sh(f"touch {job.files}.finish")
        host.until("! pgrep '^xce' && [ ! -e /sys/fs/cgroup/system.slice/xce-jobs.service ]")
        expect(host.sh("systemctl list-units --all --plain --no-legend 'xce*'"), "")
        host.until("[ ! -e /run/xce-jobs ]")
        leftovers = host.sh("find /etc /run /usr /var/lib -name '*xce*' -prune ! -iname '*exce*'")
        expect(sorted(leftovers.split()), ["/etc/xce", "/var/lib/xce"])
    finally:
        files = " ".join(f"{name}_*.deb" for name in installed)
        host.sh(f"dpkg --install {files}", INSTALL_TIMEOUT_S)
        host.sh("systemctl enable --now xce-{certificates,controller,scheduler,apiserver,worker}")
    host.finish(job)
    expect(host.run("echo ran"), "ran")
