"""Checks of pam_xce.so with the machine's own sshd and pam_systemd."""

import re
from collections.abc import Iterator
from contextlib import contextmanager

from artifacts import ROOT
from host import SHARED, Host, expect, expect_in
from isolation_checks import HOG

PAGE = ROOT / "docs/admin/ssh.md"


@contextmanager
def _module_enabled(host: Host) -> Iterator[None]:
    """Appends the manual's two lines to sshd's PAM configuration."""
    lines = re.findall(r"^(?:account|session) .*pam_xce\.so$", PAGE.read_text(), re.M)
    expect(len(lines), 2)
    host.sh("".join(f"echo '{line}' >> /etc/pam.d/sshd\n" for line in lines))
    try:
        yield
    finally:
        host.sh("sed -i /pam_xce/d /etc/pam.d/sshd")


def _expect_refused(host: Host, user: str) -> None:
    code, output = host.machine.attempt(f"ssh -o BatchMode=yes -o LogLevel=INFO {user}@localhost :")
    expect(code, 255)
    expect_in(f"{user} has no running job on ctl1", output)


def ssh_login(host: Host) -> None:
    """Only a user with a job can log in, and the session is limited and ended with that job."""
    host.configure(private_tmp="/var/scratch")
    with _module_enabled(host):
        _expect_refused(host, "ann")
        job = host.start(first="echo of-job > /tmp/file")
        _expect_refused(host, "bob")
        # pam_systemd has run, and the session is nevertheless in the job's cgroup.
        probe = "echo $XCE_JOB_ID $XDG_RUNTIME_DIR; cat /tmp/file /proc/self/cgroup"
        job_id, runtime_dir, text, cgroup = host.sh(f"ssh ann@localhost '{probe}'").split()
        expect((job_id, runtime_dir, text), (str(job.id), "/run/user/1000", "of-job"))
        expect_in(f"/xce-jobs.service/jobs/job.{job.id}.1.", cgroup)

        daemon = f"setsid env -i sleep 900 > /dev/null 2>&1 < /dev/null & echo $! > {SHARED}/ssh"
        host.sh(f"ssh ann@localhost '{daemon}'")
        host.sh("systemctl daemon-reload; systemctl restart xce-worker")
        expect(host.sh(f"cat /proc/$(cat {SHARED}/ssh)/cgroup").strip(), cgroup)
        host.finish(job)
        host.until(f"[ ! -e /proc/$(cat {SHARED}/ssh) ]")
        _expect_refused(host, "ann")

        job = host.start()
        host.machine.attempt(f"ssh ann@localhost {HOG}")
        expect_in("more than its 64 MiB", host.ended(job.id)["reason"])
