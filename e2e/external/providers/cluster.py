"""A cluster with TLS and no hosts, laid out like an installation. It ends with isolated.sh."""

import json
import os
import subprocess
import unittest
from pathlib import Path

from calls import command_lines, lines_of, new_folder, wait_for
from launcher import Launcher

PREFIX = Path("/run/installed")
XCE, XCECD = PREFIX / "bin/xce", PREFIX / "sbin/xcecd"
INSTALLED = {
    "cli/xce": "bin",
    "controller/xce_controller": "sbin",
    "scheduler/xce_scheduler": "sbin",
    "worker/xcecd": "sbin",
    "worker/shepherd/xce_shepherd": "libexec/xce",
    **{
        f"scheduler/providers/{name}": "libexec/xce/providers"
        for name in ("ec2", "ipmi", "scripts", "slurm")
    },
}
# Cgroups would outlive the test.
WORKER_FLAGS = "--cpus 2 --memory-mb 300 --jobs-as-root --cgroup none"


def install():
    for built, folder in INSTALLED.items():
        place = PREFIX / folder / Path(built).name
        if not place.exists():
            place.parent.mkdir(parents=True, exist_ok=True)
            place.touch()
            subprocess.run(["mount", "--bind", "-o", "ro", built, place], check=True)


class ClusterTest(unittest.TestCase):
    """`user` runs the scheduler, and so the provider. Root administers and submits."""

    user = 0

    def setUp(self):
        install()
        self.folder = new_folder()
        self.folder.chmod(0o755)
        self.shared = new_folder()
        launcher = Launcher(self.folder, PREFIX, os.environ)
        launcher.shared_log = new_folder() / "daemons.log"
        launcher.use_tls()
        self.addCleanup(lambda: print(launcher.log("")))
        self.addCleanup(launcher.close)
        self.masters, self.certify = launcher.masters, launcher.tls_flags
        self.connection = ["--masters", self.masters, *self.certify("user", "root")]
        launcher.start_controller("c1")
        launcher.start_scheduler("s", user=self.user)

    def xce(self, *arguments):
        command = [XCE, *self.connection, "--deadline=60", "--json", *arguments]
        return json.loads(subprocess.check_output(command, cwd=self.shared, timeout=90))

    def add_pool(self, provider, settings, *flags):
        shape = ["--cpus=2", "--mem=300M", "--max=2", "--idle=1s", "--list-delay=2s"]
        sets = [f"--set={name}={value}" for name, value in settings.items()]
        self.xce("pool", "add", "p", "--provider", provider, *shape, *sets, *flags)

    def pool(self):
        return self.xce("pool", "show", "p")

    def submit(self, *flags):
        """Submits a job that adds a line to `attempts`, and runs until finish() is called."""
        script = "echo $XCE_HOST >>attempts; until [ -e finish ]; do sleep 0.1; done"
        self.job = self.xce("submit", "--memory=100M", *flags, "--", "sh", "-c", script)["id"]

    def await_attempts(self, count):
        """Returns the first host of each attempt."""
        attempts = self.shared / "attempts"
        wait_for(f"attempt {count} starts", lambda: len(lines_of(attempts)) == count)
        return lines_of(attempts)

    def finish(self, started):
        """Lets the job complete, and checks that nothing is left of the pool's hosts."""
        (self.shared / "finish").touch()
        self.xce("wait", str(self.job))
        wait_for("the pool is empty", lambda: not self.pool()["hosts"])
        self.assertEqual(self.xce("hosts")["hosts"], [])
        status = self.pool()["pool"]["status"]
        self.assertEqual((status["started"], status["failures"]), (started, 0))
        wait_for(
            "the hosts' processes end",
            lambda: not any(str(XCECD) in line or " join " in line for line in command_lines()),
        )
