#!/usr/bin/env python3
"""Runs the entry point of the chart's workers with real daemons, but without a container.

It needs root. The test has its own network, processes, /etc, /run, /var/lib and /dev/shm.
"""

import json
import os
import shlex
import subprocess
import sys
import unittest
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).absolute().parents[1] / "e2e/framework"))
from waiting import Waiter

ROOT = Path(__file__).absolute().parents[1]
POD = ROOT / "packaging/image/pod"
WORK, SHM = Path("/run/work"), Path("/dev/shm")
ADDRESS = "127.0.0.1:9990"  # in the private network
ISOLATE = [
    "unshare",
    "--mount",
    "--net",
    "--uts",
    "--pid",
    "--fork",
    "--mount-proc",
    "--kill-child",
]
SET_UP = f"""
ip link set lo up
hostname pod
for folder in /run /var/lib /var/cache/ldconfig; do mount -t tmpfs -o mode=755 tmpfs $folder; done
mount -t tmpfs tmpfs {SHM}
mkdir -m 1777 {WORK}
cd /run
mkdir bin upper scratch /var/lib/extrausers /var/lib/xce
mount -t overlay -o lowerdir=/etc,upperdir=upper,workdir=scratch overlay /etc
rm -rf /etc/xce /etc/resolv.conf
mkdir -p /etc/xce/pki
echo nameserver 127.0.0.1 >/etc/resolv.conf
touch /var/lib/extrausers/passwd
printf '%s:x:%s:65534::{WORK}:/bin/sh\\n' ann 61001 bob 61002 >>/etc/passwd
printf '%s = "%s"\\n' masters {ADDRESS} tls_ca /etc/xce/secret/ca.crt \\
  vouchers /run/xce/voucher munge off >/etc/xce/xce.toml
ln -s {ROOT}/cli/xce {ROOT}/worker/xcecd bin
xce pki init /etc/xce/secret
for who in controller:1 scheduler:s worker:pod user:root user:ann user:bob; do
  xce pki issue /etc/xce/secret --role ${{who%:*}} --name ${{who#*:}}
done
"""
wait_for = Waiter(120)


def credentials(stem: str) -> dict[str, str]:
    """Returns an environment with the certificate ROLE-NAME."""
    path = f"/etc/xce/secret/{stem}"
    return os.environ | {"XCE_TLS_CERT": f"{path}.crt", "XCE_TLS_KEY": f"{path}.key"}


def xce(command: str, user: str = "root") -> Any:
    """Returns the JSON output of a command, or None if it fails."""
    words, env = ["xce", "--json", *shlex.split(command)], credentials(f"user-{user}")
    done = subprocess.run(words, env=env, cwd=WORK, stdout=subprocess.PIPE, check=False)
    return None if done.returncode else json.loads(done.stdout)


def start_daemon(program: str, stem: str, flags: str) -> None:
    """The daemon ends with the namespace."""
    tls = "--tls-ca={0}/ca.crt --tls-cert={0}/{1}.crt --tls-key={0}/{1}.key"
    words = f"{flags} {tls.format('/etc/xce/secret', stem)}".split()
    subprocess.Popen([ROOT / program, *words])


def is_ready() -> bool:
    """Runs the pod's readiness probe."""
    return not subprocess.run([POD / "worker_ready"], capture_output=True, check=False).returncode


class PodTest(unittest.TestCase):
    """Each case runs one pod, whose host has the same name."""

    def _start(self, *flags: str, **variables: str) -> None:
        command = [str(POD / "worker"), "--cpus=4", "--memory-mb=400", "--gres=gpu:0", *flags]
        env = os.environ | {"DRAIN_SECONDS": "0", "CLEAN_SHM": "true"} | variables
        # Like a container's, all its processes end with the entry point.
        container = "unshare --pid --fork --mount-proc bash -c".split()
        init = 'eval "$MOUNTS"; "$@" & trap "kill $!; wait $!" TERM; wait'
        self._pod = subprocess.Popen([*container, init, "-", *command, "--cgroup=none"], env=env)
        self.addCleanup(self._stop)

    def _init(self) -> str:
        return Path(f"/proc/{self._pod.pid}/task/{self._pod.pid}/children").read_text().strip()

    def _stop(self) -> None:
        if self._pod.poll() is None:
            subprocess.run(["kill", self._init()], check=True)
            self._pod.wait()
        left = ["/run/xce-stopping", "/run/xce-was-healthy", *SHM.iterdir()]
        subprocess.run(["rm", "-rf", *map(str, left)], check=True)

    def _submit(self, user: str, script: str) -> int:
        return int(xce(f"submit --memory 50M -- sh -c {shlex.quote(script)}", user)["id"])

    def _files_after(self, job: int) -> list[str]:
        """Returns what a job finds that starts after the epilog of this one."""
        wait_for("the job to end", lambda: xce(f"job {job}")["state"] == "COMPLETED")
        later = self._submit("bob", "true")
        wait_for("the next job to end", lambda: xce(f"job {later}")["state"] == "COMPLETED")
        return sorted(file.name for file in SHM.iterdir())

    def test_the_backup_pod_takes_a_private_backup(self) -> None:
        """It does so at once if there is no recent one."""
        folder = WORK / "backups"
        contained = "unshare --pid --fork --kill-child".split()
        command = [*contained, str(POD / "backup"), str(folder), "2"]
        with subprocess.Popen(command, env=credentials("user-root")) as pod:
            try:
                [backup] = wait_for("a backup", lambda: list(folder.glob("*.backup")))
            finally:
                pod.kill()
        self.assertEqual(backup.stat().st_mode & 0o077, 0)

    def test_a_chain_expires_with_its_shortest_certificate(self) -> None:
        """A pool's host gives notice after half of this time."""
        script = f"""
            xce pki issue /etc/xce/secret --role worker --name brief --days 2 >&2
            cat /etc/xce/secret/worker-{{pod,brief}}.crt >{WORK}/chain.crt
            . {POD}/common.sh
            seconds_until_expiry {WORK}/chain.crt
        """
        self.assertEqual(round(int(subprocess.check_output(["bash", "-ec", script])) / 86400), 2)

    def test_runs_the_health_check_of_the_site(self) -> None:
        """The worker passes no variables to a health check."""
        check = WORK / "check"
        check.write_text("#!/bin/sh\necho broken card\nexit 1\n")
        check.chmod(0o755)
        self._start(HEALTH_CHECK=str(check))
        wait_for("the fault", lambda: "broken card" in str(xce("host show pod")))
        self.assertFalse(is_ready())

    def test_stays_ready_after_a_later_fault(self) -> None:
        """An unready pod would keep Kubernetes from evicting any other worker."""
        check = WORK / "later-check"
        check.write_text(f"#!/bin/sh\n! cat {WORK}/fault\n")
        check.chmod(0o755)
        self._start(HEALTH_CHECK=str(check))
        wait_for("the pod to be ready", is_ready)
        (WORK / "fault").write_text("worn card\n")
        # The entry point restarts the worker, which then runs the check at once.
        worker = Path("/var/lib/xce/worker/lock").read_text().strip()
        subprocess.run(["nsenter", "--pid", "--target", self._init(), "kill", worker], check=True)
        wait_for("the fault", lambda: "worn card" in str(xce("host show pod")))
        self.assertTrue(is_ready())

    def test_jobs_find_the_gpu_libraries_of_gke(self) -> None:
        """A library of the C runtime stands in for libcuda."""
        folder = "/usr/local/nvidia/lib64"
        fill = f"mkdir -p {folder} && cp /usr/lib/*/libanl.so.1 {folder}"
        self._start(MOUNTS=f"mount -t tmpfs -o mode=755 tmpfs /usr/local && {fill}")
        wait_for("the pod to be ready", is_ready)
        job = self._submit("ann", "LD_PRELOAD=libanl.so.1 cat /proc/self/maps >maps")
        wait_for("the job to end", lambda: xce(f"job {job}")["state"] == "COMPLETED")
        self.assertIn(folder, (WORK / "maps").read_text())

    def test_deletes_shared_memory_after_the_last_job_of_its_user(self) -> None:
        """The files of other users stay."""
        self._start()
        wait_for("the pod to be ready", is_ready)
        (SHM / "root").touch()
        waits = "touch /dev/shm/{0}; until [ -e {0}-may-end ]; do sleep 0.1; done"
        first, other = (self._submit(user, waits.format(user)) for user in ("ann", "bob"))
        wait_for("both files", lambda: (SHM / "ann").exists() and (SHM / "bob").exists())
        second = self._submit("ann", f"mkdir /dev/shm/dir && ln -s {WORK} /dev/shm/dir/link")
        self.assertEqual(self._files_after(second), ["ann", "bob", "dir", "root"])
        (WORK / "ann-may-end").touch()
        self.assertEqual(self._files_after(first), ["bob", "root"])
        self.assertTrue((WORK / "ann-may-end").exists())
        self._stop()
        self.assertEqual(xce(f"job {other}")["state"], "LOST")
        self.assertEqual(xce("host show pod")["running_jobs"], 0)

    def test_leaves_the_shared_memory_and_the_epilog_of_a_site_alone(self) -> None:
        """Other pods may share that volume, and the worker refuses a second epilog."""
        for flags, own in (([], "false"), (["--epilog=/bin/true"], "true")):
            self._start(*flags, CLEAN_SHM=own)
            wait_for("the pod to be ready", is_ready)
            self.assertEqual(self._files_after(self._submit("ann", "touch /dev/shm/a")), ["a"])
            self._stop()


def main() -> None:
    """Enters the namespaces, and starts a cluster without workers."""
    if os.getpid() != 1:
        if os.getuid() != 0 or subprocess.run([*ISOLATE, "true"], check=False).returncode:
            sys.exit("needs root and namespaces")
        env = {"PATH": "/run/bin:/usr/sbin:/usr/bin", "HOME": str(WORK)}
        os.execvpe(ISOLATE[0], [*ISOLATE, sys.executable, "-B", *sys.argv], env)
    subprocess.run(["sh", "-ec", SET_UP], check=True)
    alone = f"--single --listen={ADDRESS} --data-dir=/run/controller"
    start_daemon("controller/xce_controller", "controller-1", alone)
    start_daemon("scheduler/xce_scheduler", "scheduler-s", "--name=s")
    unittest.main()


if __name__ == "__main__":
    main()
