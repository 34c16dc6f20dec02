"""Checks of how a broken host or daemon shows that it is broken."""

from host import JOBS_CGROUP, Host, expect, expect_in

DAEMONS = ("xce-controller", "xce-scheduler", "xce-apiserver", "xce-worker")


def cgroup_failure(host: Host) -> None:
    """A job that cannot get a cgroup does not run unlimited: it waits, and the host drains."""
    host.configure()
    host.sh(f"echo 0 > {JOBS_CGROUP}/cgroup.max.descendants")
    try:
        job_id = host.submit("cat /proc/self/cgroup")
        host.expect_waiting_because(job_id, "cannot create")
    finally:
        host.sh(f"echo max > {JOBS_CGROUP}/cgroup.max.descendants")
    expect_in(f"/job.{job_id}.", host.output(job_id))


def launch_failures(host: Host) -> None:
    """Jobs that no other host could run fail at launch, and drain nothing."""
    host.configure()
    for user in ("ann", "bob"):
        expect(host.ended(host.submit("true", "-D /absent", user=user))["state"], "FAILED")
    expect(host.record()["state"], "UP")


def failed_unit(host: Host) -> None:
    """A daemon that cannot start fails `systemctl restart`, logs an error, and ends up failed."""
    for daemon in DAEMONS:
        expect((host.unit(daemon, "Type"), host.unit(daemon, "ActiveState")), ("notify", "active"))
    host.write_settings({"prolog": "/absent"})
    try:
        expect(host.machine.attempt("systemctl restart xce-worker")[0], 1)
        host.until("systemctl -q is-failed xce-worker")
    finally:
        host.configure()
    expect_in("cannot run /absent", host.sh("journalctl -u xce-worker -p err -n 99 -o cat"))


def journal(host: Host) -> None:
    """The journal knows the priority of each daemon's messages."""
    host.sh("systemctl stop xce-controller; systemctl restart xce-scheduler xce-apiserver")
    try:
        for daemon in ("xce-scheduler", "xce-apiserver"):
            run = host.unit(daemon, "InvocationID")
            host.until(f"journalctl -q -p warning _SYSTEMD_INVOCATION_ID={run} | grep -q .")
    finally:
        host.sh("systemctl start xce-controller")
    expect(host.sh("journalctl -u 'xce-*' -b -o cat | grep -c '^<' || true"), "0")


def hardened_units(host: Host) -> None:
    """systemd accepts the units, the daemons are sandboxed, and snapshots can still be written."""
    expect(host.sh("systemd-analyze verify --man=no /lib/systemd/system/xce-* 2>&1"), "")
    for daemon in ("xce-controller", "xce-apiserver", "xce-certificates"):
        host.sh(f"systemd-analyze security --threshold=30 {daemon} | tail -n 1; exit $PIPESTATUS")
    host.sh("rm -rf backup; xce cluster backup backup")
