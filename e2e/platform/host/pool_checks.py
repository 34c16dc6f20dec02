"""Checks of a pool's host that is installed from the packages, as a cloud instance is."""

import json
import shlex
from collections.abc import Iterator
from contextlib import contextmanager

from deploy import as_user
from host import JOBS_CGROUP, SHARED, STEP, Host, expect, expect_in

REQUEST, CREDENTIAL = f"{SHARED}/pool-start.json", "/root/pool-host.xce"
# Its one instance exists as long as the request that started it.
PROVIDER = f"""#!/bin/sh
request=$(cat)
case $1 in
  start) printf %s "$request" > {REQUEST}.new && mv {REQUEST}.new {REQUEST} ;;
  stop) rm -f {REQUEST} ;;
esac
[ -e {REQUEST} ] && state=running || state=stopped
key=$(printf %s "$request" | grep -o '"key": *"[^"]*"')
printf '{{"instances": [%s]}}' "${{key:+{{$key, \\"state\\": \\"$state\\"\\}}}}"
"""
FILES = f"{SHARED}/pool-job"
# Its step starts as soon as the host has joined.
JOB = f"""{STEP} id -un; cat /proc/self/cgroup; touch {FILES}.started
until [ -e {FILES}.finish ]; do sleep 2; done"""
OWN_UNITS = "xce-worker xce-certificates"
OWN_FILES = "/etc/xce /var/lib/xce/worker"


@contextmanager
def _as_a_new_machine(host: Host) -> Iterator[None]:
    """Hides the machine's settings and keys. The running controller and scheduler keep theirs."""
    host.sh(f"systemctl stop {OWN_UNITS}; for f in {OWN_FILES}; do mv $f $f.kept; done")
    try:
        yield
    finally:
        host.sh(f"systemctl stop {OWN_UNITS}")
        host.sh(f"for f in {OWN_FILES}; do rm -rf $f; mv $f.kept $f; done")
        host.sh(f"systemctl reset-failed; systemctl start {OWN_UNITS}")


def pool_host(host: Host) -> None:
    """A pool's host joins under systemd, runs a step, survives a restart and reports a notice."""
    provider = "/usr/local/bin/check-provider"
    host.sh(f"printf %s {shlex.quote(PROVIDER)} > {provider}; chmod 755 {provider}")
    host.sh(f"rm -f {FILES}.*")
    host.unfinished.add(FILES)
    shape = "--cpus 1 --mem 256M --features pooled --max 1 --join-timeout 1h"
    host.sh(f"xce pool add p --provider {provider} {shape}")
    try:
        job_id = host.submit(JOB, "--features pooled")
        host.until(f"[ -e {REQUEST} ]")
        (instance,) = json.loads(host.sh(f"cat {REQUEST}"))["instances"]
        host.sh(f"printf %s {shlex.quote(instance['credential'])} > {CREDENTIAL}")
        with _as_a_new_machine(host):
            host.sh(f"xce join - < {CREDENTIAL}")
            host.until(f"[ -e {FILES}.started ]")
            host.sh(f"systemctl restart {OWN_UNITS}")
            host.sh("xce host notice --reason spot")
            expect_in("about to go away: spot", host.sh(as_user("ann", "xce host p-1")))
            host.sh(f"touch {FILES}.finish")
            host.until(f"[ ! -e {REQUEST} ]")
        user, cgroup = host.output(job_id).splitlines()
        expect(user, "ann")
        expect_in(JOBS_CGROUP.removeprefix("/sys/fs/cgroup"), cgroup)
    finally:
        host.sh("xce pool modify p --max 0")
        host.until("xce pool remove p")
