"""A cluster on this machine whose jobs run as the user ann.

The test process moves to a mount namespace with its own /dev, /mnt and users, so the
fake devices and drivers of a test never show outside it. With TEST_SITE=second, the cluster is
that of second_machine.py.
"""

import ctypes
import json
import os
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[3] / "e2e/framework"))
import second_machine
import site_traits
from launcher import Launcher
from waiting import Waiter

CLONE_NEWNS = 0x20000
CLONE_NEWNET = 0x40000000
ON_SECOND_SITE = os.environ.get("TEST_SITE") == "second"
TIMEOUT_S = 120
wait_until = Waiter(TIMEOUT_S, TimeoutError)
# A command prints this whenever a call takes a second, as it may on a busy machine.
SLOW_CALL_NOTICE = re.compile(r"^\w+: no primary controller yet, still trying .*\n", re.MULTILINE)
UID = 61001
TOP = Path("/mnt")
HOME = TOP / "home"
BIN = TOP / "bin"
PROGRAMS = [
    "apiserver/xce_apiserver",
    "cli/xce",
    "controller/xce_controller",
    "scheduler/xce_scheduler",
    "slurm/xce-slurm",
    "worker/shepherd/xce_pam_session",
    "worker/shepherd/xce_shepherd",
    "worker/ssh/pam_xce.so",
    "worker/step/xce_pmix.so",
    "worker/step/xce_step",
    "worker/xcecd",
]
SET_UP = f"""
mount --make-rprivate /
mount -t tmpfs -o mode=755 tmpfs {TOP}
cd {TOP}
mkdir -p bin dev/pts dev/shm
install -d -o {UID} -g {UID} home
mkdir -m 1777 tmp containers
chmod 1777 dev/shm
cp -a /dev/{{null,zero,full,random,urandom,tty,ptmx,fd,stdin,stdout,stderr}} dev
mknod -m 666 dev/fuse c 10 229
mount --bind /dev/pts dev/pts
mount --rbind dev /dev
{{ cat /etc/passwd; echo ann:x:{UID}:{UID}::{HOME}:/bin/bash; }} > passwd
{{ cat /etc/group; echo ann:x:{UID}:; }} > group
mount --bind passwd /etc/passwd
mount --bind group /etc/group
"""


def as_root(script: str) -> str:
    """Runs a bash script that must succeed, and returns its output."""
    return subprocess.check_output(["bash", "-ec", script], text=True)


def data_dir(host: str) -> Path:
    """Returns a worker's directory. It is unique because cgroup names derive from it."""
    return TOP / f"{host}.{os.getpid()}"


class ClusterTest(unittest.TestCase):
    """Starts a controller and a scheduler for the tests of one class."""

    env: dict[str, str]
    launcher: Launcher
    second: second_machine.SecondMachine | None = None
    controller_args: tuple[str, ...] = ()
    # On the second site, only the workers of these hosts have all of root's capabilities.
    privileged_hosts: tuple[str, ...] = ()

    @classmethod
    def setUpClass(cls) -> None:
        as_root(SET_UP)
        for program in map(Path, PROGRAMS):  # ann may be unable to reach the build directory
            if program.exists():
                (BIN / program.name).touch()
                as_root(f"mount --bind {program} {BIN / program.name}")
        for name in ("sbatch", "srun", "salloc", "scancel"):
            (BIN / name).symlink_to("xce-slurm")
        env = {"PATH": f"{BIN}:/usr/bin:/bin", "HOME": str(HOME), "LANG": "C.UTF-8"}
        cls.launcher = Launcher(TOP, BIN, env)
        cls.launcher.shared_log = TOP / "daemons.log"
        cls.addClassCleanup(cls.launcher.close)
        cls.addClassCleanup(cls.launcher.stop_all)
        cls.env = cls.launcher.env
        if ON_SECOND_SITE:
            cls.second = second_machine.SecondMachine(cls.launcher)
            cls.addClassCleanup(cls.second.check_hooks)
        cls.env["XCE_MASTERS"] = cls.serve(
            "xce_controller", "--single", f"--data-dir={TOP}/ctl", *cls.controller_args
        )
        cls.start("xce_scheduler")
        if cls.second:
            cls.launcher.start("certificates", "xce", "pki", "serve")
            wait_until("the certificate daemon", second_machine.VOUCHER.exists)
            cls.admin(site_traits.ACCOUNTS_AND_ROLES)

    @classmethod
    def tearDownClass(cls) -> None:
        """Ends the jobs of failed tests, which would outlive their workers."""
        cls.attempt(
            "xce kill --state alive; xce wait $(xce jobs --state alive | grep -o '^[0-9]*')"
        )

    @classmethod
    def start(cls, program: str, *args: str) -> subprocess.Popen[bytes]:
        """Starts a daemon, which is stopped after the last test."""
        name = f"{program} {len(cls.launcher.daemons)}"
        privileged = {f"--name={host}" for host in cls.privileged_hosts}.intersection(args)
        confined = cls.second and program == "xcecd" and not privileged
        wrapper = site_traits.AS_IN_A_CONTAINER if confined else ()
        return cls.launcher.start(name, program, *cls.arguments(program, *args), wrapper=wrapper)

    @classmethod
    def arguments(cls, program: str, *args: str) -> list[str]:
        """Returns a daemon's arguments with those that the site adds."""
        return cls.second.arguments(program, args) if cls.second else list(args)

    @classmethod
    def admin_env(cls) -> dict[str, str]:
        """Returns the environment in which root is an administrator."""
        return cls.env | (cls.second.root_env if cls.second else {})

    @classmethod
    def serve(cls, program: str, *args: str) -> str:
        """Starts a daemon on a free port and returns its address."""
        address = cls.launcher.address(program)
        port = TOP / f"{program}.port"
        cls.start(program, "--listen", address, "--port-file", str(port), *args)
        wait_until(program, port.exists)
        return address

    @classmethod
    def start_worker(cls, name: str, *args: str) -> subprocess.Popen[bytes]:
        """Starts a worker and waits until its host is up."""
        size = ["--memory-mb=16384"]
        if not any(arg.startswith("--cpus=") for arg in args):
            size.append("--cpus=8")
        worker = cls.start(
            "xcecd", f"--name={name}", f"--data-dir={data_dir(name)}", "--jobs-as=ann", *size, *args
        )
        wait_until(name, lambda: cls.host(name).get("state") == "UP")
        return worker

    @classmethod
    def attempt(cls, script: str) -> subprocess.CompletedProcess[str]:
        """Runs a bash script as ann, in her home directory. Both streams go to `stdout`."""
        return subprocess.run(
            ["bash", "-ec", script],
            cwd=HOME,
            env=cls.env,
            user=UID,
            group=UID,
            extra_groups=[],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=TIMEOUT_S,
            check=False,
        )

    @classmethod
    def sh(cls, script: str) -> str:
        """Like attempt(), but the script must succeed. Returns its output."""
        result = cls.attempt(script)
        if result.returncode != 0:
            raise AssertionError(f"exit code {result.returncode} from {script}\n{result.stdout}")
        return SLOW_CALL_NOTICE.sub("", result.stdout).strip()

    @classmethod
    def admin(cls, script: str) -> str:
        """Like sh(), but as root."""
        command = ["bash", "-ec", script]
        return subprocess.check_output(command, env=cls.admin_env(), text=True).strip()

    @classmethod
    def host(cls, name: str) -> dict[str, Any]:
        """Returns the host's record, or an empty one."""
        hosts = json.loads(cls.sh("xce hosts --json 2> /dev/null"))["hosts"]
        return next((host for host in hosts if host["name"] == name), {})

    def job(self, job_id: str) -> dict[str, Any]:
        """Returns the job's record."""
        record: dict[str, Any] = json.loads(self.sh(f"xce job {job_id} --json 2> /dev/null"))
        return record

    def submit(self, arguments: str) -> str:
        """Submits a job that is killed after the test, and returns its ID."""
        job_id = self.sh(f"xce submit --quiet {arguments}").split()[-1]
        self.addCleanup(self.attempt, f"xce kill {job_id}; xce wait {job_id}")
        return job_id

    def wait_for_state(self, job_id: str, state: str) -> None:
        """Waits until the job is in that state."""
        wait_until(f"job {job_id} to be {state}", lambda: self.job(job_id)["state"] == state)


def main() -> None:
    """Runs the tests, in a mount namespace of their own."""
    namespaces = CLONE_NEWNS | (CLONE_NEWNET if ON_SECOND_SITE else 0)
    if os.geteuid() != 0 or ctypes.CDLL(None).unshare(namespaces) != 0:
        sys.exit("these tests need root")
    passed = unittest.main(exit=False).result.wasSuccessful()
    if not passed and (TOP / "daemons.log").exists():
        with (TOP / "daemons.log").open() as log:
            shutil.copyfileobj(log, sys.stderr)
    sys.exit(0 if passed else 1)
