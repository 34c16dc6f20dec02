"""Checks with the services that sites run beside XCE: PAM, munge, NFS and expiring certificates."""

import re

from artifacts import ROOT
from deploy import as_user
from host import STEP, Host, expect, expect_in
from machine import CheckError

PKI = "/etc/xce/pki"
CERTIFICATE_LIFE_S = 365 * 86400
EXPORT_OVER_NFS = """
mkdir -p /srv/nfs /nfs
install -d -o ann -g ann -m 700 /srv/nfs/ann
echo '/srv/nfs 127.0.0.1(rw,async,root_squash,no_subtree_check,fsid=0)' > /etc/exports
systemctl start nfs-server
mount -t nfs4 127.0.0.1:/ /nfs
"""


def _write_from_manual(host: Host, path: str, first_word: str) -> None:
    """Writes the block of the hosts page that starts with `first_word` to a file."""
    page = ROOT / "docs/admin/hosts.md"
    block = rf"```text\n({re.escape(first_word)} .*?)```"
    if not (match := re.search(block, page.read_text(), re.DOTALL)):
        raise CheckError(f"found no contents for {path} in {page}")
    host.sh(f"cat > {path} <<'END'\n{match[1]}END")


def pam(host: Host) -> None:
    """The manual's PAM service applies to jobs and steps, and rejects an expired account."""
    _write_from_manual(host, "/etc/pam.d/xce", "auth")
    _write_from_manual(host, "/etc/security/limits.d/xce.conf", "*")
    host.sh("echo 'ann - nofile 777' >> /etc/security/limits.d/xce.conf")
    host.sh("echo SITE=here > /etc/environment; usermod --expiredate 1 bob")
    try:
        host.configure(pam="xce")
        show = "echo $SITE $(ulimit -n; ulimit -l; ulimit -s; cat /proc/self/loginuid)"
        show += " $(grep -c /xce-jobs.service/jobs/job /proc/self/cgroup)"
        expected = f"here 777 unlimited unlimited {host.sh('id -u ann')} 1"
        expect(host.run(f"{show}; {STEP} sh -c '{show}'").splitlines(), [expected] * 2)
        record = host.ended(host.submit("true", user="bob"))
        expect(record["state"], "FAILED")
        expect_in("cannot open a PAM session for bob", record["reason"])
    finally:
        host.sh("usermod --expiredate '' bob; rm /etc/security/limits.d/xce.conf")
        host.sh(": > /etc/environment; rm /etc/pam.d/xce")


def munge(host: Host) -> None:
    """On a machine without XCE's certificate service, munge identifies users."""
    host.configure()
    run = as_user("ann", "xce run --quiet -- id -un")
    # In this mount namespace the service's local socket does not exist.
    without_service = f"unshare --mount bash -e <<'END'\nmount -t tmpfs none /run/xce\n{run}\nEND"
    code, output = host.machine.attempt(without_service)
    expect(code == 0, False)
    expect_in("munge", output)
    host.sh("systemctl start munge")
    try:
        expect(host.sh(without_service), "ann")
    finally:
        host.sh("systemctl stop munge")


def root_squash(host: Host) -> None:
    """A job's script, input, output and steps work in an NFS directory that root cannot enter."""
    host.configure()
    host.sh(EXPORT_OVER_NFS)
    try:
        expect_in("Permission denied", host.machine.attempt("ls /nfs/ann")[1])
        prepare = (
            f"cd /nfs/ann; echo input > in; printf '%s\\n' '#!/bin/sh' cat '{STEP} pwd' > job.sh"
        )
        submit = f"{prepare}; xce submit --quiet --input in job.sh"
        job_id = int(host.sh(as_user("ann", submit)).split()[-1])
        expect(host.ended(job_id)["state"], "COMPLETED")
        expect(host.sh(f"stat -c %U /srv/nfs/ann/xce-{job_id}.out"), "ann")
        expect(host.sh(as_user("ann", f"xce logs {job_id}")).split(), ["input", "/nfs/ann"])
    finally:
        host.sh("umount /nfs; systemctl stop nfs-server")


def certificate_renewal(host: Host) -> None:
    """Certificates that are about to expire are renewed, and a job runs on past their expiry."""
    host.configure()
    job = host.start("--requeue")
    host.sh("systemctl stop xce-certificates")
    try:
        host.sh(f"faketime -f -{CERTIFICATE_LIFE_S - 45} xce pki renew --all")
        host.sh(f"cp {PKI}/worker.crt expiring.crt; systemctl restart xce-worker")
        run = host.unit("xce-worker", "InvocationID")
        host.until(f"journalctl -q _SYSTEMD_INVOCATION_ID={run} | grep -q 'xcecd ready'")
    finally:
        host.sh("systemctl start xce-certificates")
    main_pids = "systemctl show -P MainPID xce-controller xce-scheduler xce-apiserver xce-worker"
    before = host.sh(main_pids)
    for name in ("apiserver", "controller", "root", "scheduler", "worker"):
        host.until(f"openssl x509 -checkend 86400 -in {PKI}/{name}.crt > /dev/null")
    expiry = host.sh('date +%s -d "$(openssl x509 -enddate -noout -in expiring.crt | cut -c10-)"')
    host.until(f"((EPOCHSECONDS > {expiry}))")
    expect(host.run("echo ran"), "ran")
    host.finish(job)
    expect(host.sh(main_pids), before)
