"""What the checks do on the deployed machine: configure the worker, submit jobs and watch them."""

import json
import secrets
import shlex
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from deploy import as_user
from machine import COMMAND_TIMEOUT_S, CheckError, Machine, wait_for

SHARED = "/var/check"  # writable by all users, and kept across reboots
JOBS_CGROUP = "/sys/fs/cgroup/system.slice/xce-jobs.service/jobs"
SETTINGS = "/etc/xce/xce.toml"
STEP = "xce run --quiet --job $XCE_JOB_ID --"  # in a job, runs a command as a step
FINAL_STATES = {"COMPLETED", "FAILED", "KILLED", "TIMEOUT", "LOST"}


def expect(actual: object, expected: object) -> None:
    """Fails the check unless the two are equal."""
    if actual != expected:
        raise CheckError(f"expected {expected!r}, got {actual!r}")


def expect_in(part: str, text: str) -> None:
    """Fails the check unless `text` contains `part`."""
    if part not in text:
        raise CheckError(f"expected {part!r} in {text!r}")


@dataclass(frozen=True)
class WaitingJob:
    """A running job that exits with 0 once `{files}.finish` exists."""

    id: int
    files: str
    pid: int  # of its script


class Host:
    """A machine on which XCE is deployed."""

    def __init__(self, machine: Machine, packages: Path) -> None:
        self.machine = machine
        self.packages = packages
        self.sh = machine.sh
        self.until = machine.until
        self.unfinished: set[str] = set()  # the `files` of jobs that start() has submitted

    def configure(self, **settings: object) -> None:
        """Restarts the worker with these settings in place of those of the last call.

        By default it offers eight CPUs, so that several jobs can run on the machine's only one.
        """
        self.write_settings({"cpus": 8, **settings})
        self.sh("systemctl reset-failed; systemctl restart xce-worker")

    def write_settings(self, settings: dict[str, object]) -> None:
        """Edits the worker's table. A value of None leaves the setting at its default."""
        edits = ["/# check$/d"]
        edits += [
            f"/^\\[worker\\]/a {key} = {json.dumps(value)} # check"
            for key, value in settings.items()
            if value is not None
        ]
        self.sh(f"sed -i {' '.join(f'-e {shlex.quote(edit)}' for edit in edits)} {SETTINGS}")

    def submit(
        self, script: str, options: str = "", user: str = "ann", memory_mb: int | None = 64
    ) -> int:
        """Submits a shell script and returns the job's ID."""
        memory = "" if memory_mb is None else f"--memory {memory_mb}"
        command = f"xce submit --quiet {memory} {options} -- sh -c {shlex.quote(script)}"
        return int(self.sh(as_user(user, command)).split()[-1])

    def job(self, job_id: int) -> dict[str, Any]:
        """Returns the job as `xce job --json` prints it."""
        record: dict[str, Any] = json.loads(self.sh(f"xce job {job_id} --json 2> /dev/null"))
        return record

    def ended(self, job_id: int) -> dict[str, Any]:
        """Waits for the job's end and returns its record."""
        deadline = time.monotonic() + COMMAND_TIMEOUT_S
        while True:
            self.machine.attempt(f"xce wait --quiet --timeout 5 {job_id}")
            record = self.job(job_id)
            if record["state"] in FINAL_STATES:
                return record
            if time.monotonic() > deadline:
                raise CheckError(f"job {job_id} is still {record['state']}: {record['reason']}")

    def output(self, job_id: int) -> str:
        """Waits until the job has completed and returns its output."""
        record = self.ended(job_id)
        output = self.sh(f"cat /home/*/xce-{job_id}.out || true")
        if record["state"] != "COMPLETED":
            raise CheckError(f"job {job_id} is {record['state']}: {record['reason']}\n{output}")
        return output

    def run(self, script: str, options: str = "") -> str:
        """Runs a job to completion and returns its output."""
        return self.output(self.submit(script, options))

    def start(self, options: str = "", first: str = ":", user: str = "ann") -> WaitingJob:
        """Starts a job that runs the command `first` and then waits for finish()."""
        files = f"{SHARED}/{secrets.token_hex(4)}"
        script = (
            f"{first}\necho $$ > {files}.$XCE_ATTEMPT\n"
            f"until [ -e {files}.finish ]; do sleep 2; done"
        )
        self.unfinished.add(files)
        job_id = self.submit(script, options, user)
        self.until(f"[ -s {files}.1 ]")
        return WaitingJob(job_id, files, int(self.sh(f"cat {files}.1")))

    def finish(self, job: WaitingJob, attempt: int = 1) -> None:
        """Lets the job exit, and expects that it completes in the given attempt."""
        self.sh(f"touch {job.files}.finish")
        self.unfinished.discard(job.files)
        record = self.ended(job.id)
        expect((record["state"], record["attempt"]), ("COMPLETED", attempt))

    def check(self, body: "Callable[[Host], None]") -> None:
        """Runs a check. Jobs that a failure leaves behind must not disturb the next one."""
        try:
            body(self)
        finally:
            while self.unfinished:
                self.sh(f"touch {self.unfinished.pop()}.finish")

    def expect_alive(self, *jobs: WaitingJob) -> None:
        """Fails the check unless the scripts of all these jobs are running."""
        self.sh("; ".join(f"grep -q XCE_JOB_ID={job.id} /proc/{job.pid}/environ" for job in jobs))

    def expect_waiting_because(self, job_id: int, cause: str) -> None:
        """Waits until the host is drained for this cause, and expects that the job has not run."""
        drained = f"xce hosts 2>&1 | grep DRAINED | grep -q '{cause}'"
        wait_for(
            f"a drain with the reason {cause!r}",
            lambda: (
                self.machine.attempt(drained)[0] == 0 or self.job(job_id)["state"] in FINAL_STATES
            ),
        )
        record = self.job(job_id)
        if record["state"] not in {"PENDING", "STARTING"}:
            raise CheckError(f"job {job_id} is {record['state']}: {record['reason']}")

    @contextmanager
    def on_cgroup_v1(self) -> Iterator[None]:
        """Boots the machine with cgroup v1, and afterwards with cgroup v2 again."""
        self._boot("systemd.unified_cgroup_hierarchy=0")
        try:
            self.sh("[ -d /sys/fs/cgroup/memory ]")
            yield
        finally:
            self._boot("")

    def _boot(self, kernel_arguments: str) -> None:
        self.sh("sync")
        self.machine.power_off()
        self.machine.power_on(kernel_arguments)

    def record(self) -> dict[str, Any]:
        """Returns the host as `xce hosts --json` prints it."""
        record: dict[str, Any] = json.loads(self.sh("xce hosts --json 2> /dev/null"))["hosts"][0]
        return record

    def wait_for_state(self, state: str) -> None:
        """Waits until the controller shows the host in this state."""
        wait_for(f"the host to be {state}", lambda: self.record()["state"] == state)

    def wait_for_enforcement(self, **methods: str) -> None:
        """Waits until the controller reports that the host enforces these limits in these ways."""
        wait_for(str(methods), lambda: methods.items() <= self.record()["enforces"].items())

    def unit(self, name: str, key: str) -> str:
        """Returns a property of a systemd unit."""
        return self.sh(f"systemctl show --value --property {key} {name}")
