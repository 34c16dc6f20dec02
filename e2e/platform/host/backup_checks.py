"""Checks that follow the manual's page on backups."""

import json
import re

from artifacts import ROOT
from host import SHARED, Host, expect, expect_in
from machine import CheckError
from setup_checks import complaints

PAGE = ROOT / "docs/admin/backup.md"
DATA = "/var/lib/xce/controller"
BACKUPS = "/var/backups/xce"
OVERRIDE = "/run/systemd/system/xce-backup.service.d"


def _commands(section: str, machine: str = "ctl1") -> list[str]:
    """Returns the commands for one machine between a heading of the page and the next."""
    text = PAGE.read_text().split(f"## {section}\n")[1].split("\n##")[0]
    commands = re.findall(rf"^ *{machine}# (.+)$", text, re.MULTILINE)
    if not commands:
        raise CheckError(f"found no commands for {machine} under '{section}' in {PAGE}")
    return commands


def _check_failures_are_visible(host: Host) -> None:
    expect(complaints(host, "backups"), "")
    host.sh(f"mkdir -p {OVERRIDE}; touch -d '2 days ago' {BACKUPS}/*")
    try:
        host.sh(f"printf '[Service]\\nEnvironment=BACKUP_KEEP=0\\n' > {OVERRIDE}/check.conf")
        host.sh("systemctl daemon-reload; ! systemctl start xce-backup")
        found = complaints(host, "backups")
        expect_in("backup failed", found)
        expect_in("overdue", found)
    finally:
        host.sh(f"rm -r {OVERRIDE}; systemctl daemon-reload; systemctl reset-failed")


def restore(host: Host) -> None:
    """The manual's scheduled backup and its restore work, and a job runs across the restore."""
    host.configure()
    job = host.start()
    try:
        host.sh(f"systemctl is-enabled xce-backup.timer; rm -rf {BACKUPS}")
        for command in _commands("Nightly backups"):
            host.sh(command.replace("/FILE", "/*.backup"))
        _check_failures_are_visible(host)

        # The disk is lost, and the controller has started once without its data.
        host.sh(f"systemctl stop xce-controller; rm -r {DATA}; systemctl start xce-controller")
        expect(json.loads(host.sh("xce jobs --all --json 2> /dev/null"))["jobs"], [])
        for command in _commands("Restore"):
            if not command.startswith("xce cluster add"):  # the machine has no other controllers
                host.sh(command.replace("/FILE", "/*.backup"))
        expect(host.sh(f"find {DATA} ! -user xce-controller"), "")
        host.wait_for_state("UP")
        host.expect_alive(job)
        expect(host.job(job.id)["state"], "RUNNING")
        host.sh(f"touch {job.files}.finish")
        expect(host.ended(job.id)["state"], "COMPLETED")
        expect(host.sh(f"ls {job.files}.[0-9]*"), f"{job.files}.1")
        expect(host.run("echo ran"), "ran")
    finally:
        host.sh(f"rm -rf {BACKUPS}; systemctl start xce-backup")

    # On a new disk, the directory does not exist yet.
    prepare = next(each for each in _commands("Restore", "ctl2") if "--prepare-join" in each)
    host.sh(
        f"unshare --mount sh -ec 'mount -t tmpfs -o mode=755 tmpfs /var/lib; "
        f"{prepare} --peers 1=ctl1:9990,2=ctl2:9990; "
        f'stat -c "%U %a" /var/lib/xce {DATA} {DATA}/identity\' > {SHARED}/owners'
    )
    expect(
        host.sh(f"tail -n 3 {SHARED}/owners").splitlines(),
        ["root 755", "xce-controller 700", "xce-controller 600"],
    )
