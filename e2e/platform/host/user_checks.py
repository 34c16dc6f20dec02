"""Checks with the host's services for users: LDAP, local mail and systemd's user manager."""

import re
from collections.abc import Iterator
from contextlib import contextmanager

from artifacts import ROOT
from host import SHARED, Host, expect, expect_in
from machine import CheckError

START_SLAPD = "slapd -f /run/ldap/slapd.conf -h ldap://127.0.0.1"
SLAPD = "$(cat /run/ldap/pid)"
STOP_SLAPD = "pkill -KILL -F /run/ldap/pid"
# The user carol exists only in LDAP. nslcd waits longer for the server than the worker does.
LDAP = f"""
mkdir /run/ldap
cat > /run/ldap/slapd.conf <<END
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
pidfile /run/ldap/pid
modulepath /usr/lib/ldap
moduleload back_mdb
database mdb
suffix o=site
directory /run/ldap
END
slapadd -f /run/ldap/slapd.conf <<END
dn: o=site
objectClass: organization

dn: uid=carol,o=site
objectClass: account
objectClass: posixAccount
cn: carol
uidNumber: 2001
gidNumber: 2001
homeDirectory: /home/carol
loginShell: /bin/bash

dn: cn=carol,o=site
objectClass: posixGroup
gidNumber: 2001
END
{START_SLAPD}
printf '%s\\n' 'uri ldap://127.0.0.1' 'base o=site' 'bind_timelimit 30' 'timelimit 30' \
  'reconnect_retrytime 2' 'nss_initgroups_ignoreusers ALLLOCAL' > /etc/nslcd.conf
nslcd
install -d -o 2001 /home/carol
sed -i.before -E 's/^(passwd|group):.*/& ldap/' /etc/nsswitch.conf
"""
NO_LDAP = f"""
mv /etc/nsswitch.conf.before /etc/nsswitch.conf
{STOP_SLAPD} || true
pkill -KILL -F /run/nslcd/nslcd.pid
rm -r /run/ldap /run/nslcd/*
"""
# A job gets this variable from the login session that submits it.
USER_RUN = "XDG_RUNTIME_DIR=/run/user/1000 systemd-run --user --quiet"


@contextmanager
def _ldap(host: Host) -> Iterator[None]:
    host.sh(LDAP)
    try:
        host.until("getent passwd carol")
        yield
    finally:
        host.sh(NO_LDAP)


def _held_job_of_carol(host: Host) -> int:
    """Submits a held job, and makes the worker forget which users it knows."""
    job_id = host.submit("id -un", "--hold", user="carol")
    host.configure()
    return job_id


def name_service(host: Host) -> None:
    """A job waits while LDAP hangs or is down, and fails if LDAP says that its user is unknown."""
    with _ldap(host):
        for fault, cause, repair in (
            (f"kill -STOP {SLAPD}", "name service timed out", f"kill -CONT {SLAPD}"),
            (STOP_SLAPD, "the service is unavailable", START_SLAPD),
        ):
            running = host.start("--requeue", user="carol")
            job_id = _held_job_of_carol(host)
            host.sh(f"{fault}; xce release {job_id}")
            host.expect_waiting_because(job_id, cause)
            host.finish(running)
            host.sh(repair)
            expect(host.output(job_id), "carol")
        job_id = _held_job_of_carol(host)
        host.sh(f"""{STOP_SLAPD}; rm /run/ldap/*.mdb
            printf 'dn: o=site\\nobjectClass: organization\\n' | slapadd -f /run/ldap/slapd.conf
            {START_SLAPD}; xce release {job_id}""")
        expect_in("no user on the host has this UID", host.ended(job_id)["reason"])


def local_mail(host: Host) -> None:
    """Debian's default mail server delivers a job's notification to a local user."""
    host.configure()
    host.sh("rm -f /var/mail/ann")
    job_id = host.submit("true", "--mail ann@localhost")
    host.until(f"grep -qs '^Subject: .*\\b{job_id}\\b' /var/mail/ann")


def _doctor_warns_of_user_units(host: Host) -> bool:
    report = host.machine.attempt("xce doctor --local")[1]
    if not (line := re.search(r"^(\w+) +user-units ", report, re.MULTILINE)):
        raise CheckError(f"found no user-units check in:\n{report}")
    return line[1] == "warning"


def user_manager(host: Host) -> None:
    """A scope from systemd-run --user ends with its job, and the manual's commands prevent it."""
    page = ROOT / "docs/admin/hosts.md"
    if not (prevent := re.search(r"^systemctl mask user@[^`]*", page.read_text(), re.MULTILINE)):
        raise CheckError(f"found no 'systemctl mask' in {page}")
    refused = f"! {USER_RUN} true && ! {USER_RUN} --scope true"
    host.configure()
    host.run(refused)
    try:
        host.sh("loginctl enable-linger ann")
        host.until("systemctl -q is-active user@1000")
        expect(_doctor_warns_of_user_units(host), True)
        job = host.start(first=f"{USER_RUN} --scope setsid sleep 7777 & echo $! > {SHARED}/scope")
        pid = host.sh(f"cat {SHARED}/scope")
        host.until(f"grep -q /user@1000.service/ /proc/{pid}/cgroup")
        host.finish(job)
        host.sh(f"[ ! -e /proc/{pid} ]")

        host.sh(prevent[0])
        host.sh("ssh ann@localhost true")
        host.run(refused)
        expect(_doctor_warns_of_user_units(host), False)
    finally:
        host.sh("loginctl disable-linger ann; systemctl unmask user@.service")
        host.sh("systemctl stop 'user@*'")
