"""The provider that runs a site's power-saving scripts as Slurm does."""

from __future__ import annotations

import json
import os
import select
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, ClassVar

import hostlist
from protocol import Instance, NoAnswer, Provider, Refusal, Report, failure_of, serve

PIPE_BYTES = 65536
POLL_S = 0.02


class Scripts(Provider):
    """Slurm's ResumeProgram, SuspendProgram and ResumeFailProgram."""

    SETTINGS: ClassVar[Mapping[str, str]] = {
        "resume_program": "Slurm's `ResumeProgram`. Required",
        "suspend_program": "Slurm's `SuspendProgram`. Required",
        "resume_fail_program": (
            "Slurm's `ResumeFailProgram`. It runs before `suspend_program`, for hosts that are "
            "stopped without having joined"
        ),
        "suspend_timeout": (
            "Time from the call of `suspend_program` until a host counts as off. It must be less "
            "than the pool's provider timeout. Default: 30"
        ),
    }

    def __init__(self, request: Mapping[str, Any]) -> None:
        super().__init__(request)
        self._resume = self._program("resume_program")
        self._suspend = self._program("suspend_program")
        self._resume_fail = self._program("resume_fail_program", "")
        self._suspend_timeout_s = self.settings.number("suspend_timeout", 30, 0, 86400)
        self.deadline.check_room("suspend_timeout", self._suspend_timeout_s, work_s=0)

    def start(self, instances: Sequence[Instance]) -> Sequence[Report]:
        try:
            folder = self._private_folder()
            for instance in instances:
                if instance.credential:
                    _write_private(folder / f"{instance.host}.xce", instance.credential)
            _write_private(folder / "resume.json", json.dumps(self._resume_file(instances)))
        except OSError as error:
            raise Refusal(f"cannot write the hosts' credentials: {error}") from None
        env = {"XCE_CREDENTIAL_DIR": str(folder), "SLURM_RESUME_FILE": str(folder / "resume.json")}
        try:
            self._run(self._resume, instances, env)
        except NoAnswer as error:
            return [Report(instance.key, "unknown", error=str(error)) for instance in instances]
        return [Report(instance.key, "running") for instance in instances]

    def stop(self, instances: Sequence[Instance]) -> Sequence[Report]:
        never_joined = [instance for instance in instances if not instance.joined]
        if self._resume_fail and never_joined:
            try:
                # Whatever this script does, the hosts must still be stopped.
                spare_s = self.deadline.left_s() - self._suspend_timeout_s
                self._run(self._resume_fail, never_joined, {}, limit_s=max(spare_s / 2, POLL_S))
            except NoAnswer as error:
                print(error, file=sys.stderr)
        off_at_s = time.monotonic() + self._suspend_timeout_s
        self._run(self._suspend, instances, {})
        wait_s = off_at_s - time.monotonic()
        if wait_s > max(self.deadline.left_s(), 0):
            return [Report(instance.key, "stopping") for instance in instances]
        time.sleep(max(wait_s, 0))
        return [Report(instance.key, "stopped") for instance in instances]

    def list_all(self, instances: Sequence[Instance]) -> Sequence[Report]:
        return [Report(instance.key, "unknown") for instance in instances]

    def _program(self, setting: str, default: str | None = None) -> str:
        path = self.settings.path(setting, default)
        if path and not (os.path.isfile(path) and os.access(path, os.X_OK)):
            raise Refusal(f"{setting} '{path}' is not an executable file")
        return path

    def _private_folder(self) -> Path:
        """Makes a folder that lasts until the deadline, for what a script leaves running."""
        life_s = self.deadline.check()
        folder = tempfile.mkdtemp(prefix="xce-resume-")
        _detach(["sh", "-c", 'sleep "$1"; rm -rf "$2"', "sh", f"{life_s:.3f}", folder])
        return Path(folder)

    def _resume_file(self, instances: Sequence[Instance]) -> dict[str, Any]:
        """Returns the content of SLURM_RESUME_FILE."""
        jobs = []
        for job in sorted({instance.job for instance in instances} - {0}):
            hosts = hostlist.fold(instance.host for instance in instances if instance.job == job)
            jobs.append(
                {"job_id": job, "partition": self.pool, "oversubscribe": "OK", "exclusive": "NO"}
                | dict.fromkeys(("nodes_alloc", "nodes_resume"), hosts)
                | dict.fromkeys(("extra", "features", "reservation"))
            )
        hosts = hostlist.fold(instance.host for instance in instances)
        return {"all_nodes_resume": hosts, "jobs": jobs}

    def _run(
        self,
        program: str,
        instances: Sequence[Instance],
        env: Mapping[str, str],
        limit_s: float = float("inf"),
    ) -> None:
        """Runs a script until it exits, and leaves its background processes alone.

        The script has its own session, which the scheduler does not kill. timeout(1) enforces the
        deadline there, even if this process dies.
        """
        hosts = hostlist.fold(instance.host for instance in instances)
        limit_s = max(min(limit_s, self.deadline.check()), 0.001)  # 0 would mean no limit
        end_s = time.monotonic() + limit_s
        output, write_end = os.pipe()
        try:
            script = subprocess.Popen(
                ["timeout", "--signal=KILL", f"{limit_s:.3f}", program, hosts],
                stdin=subprocess.DEVNULL,
                stdout=write_end,
                stderr=write_end,
                env={**os.environ, **env},
                start_new_session=True,
            )
        except OSError as error:
            raise Refusal(f"cannot run timeout: {error.strerror}") from None
        tail = b""
        running = True
        while running:
            running = script.poll() is None
            if select.select([output], [], [], POLL_S if running else 0)[0]:
                tail = (tail + os.read(output, PIPE_BYTES))[-PIPE_BYTES:]
        os.close(write_end)
        # Without a reader, a background process would die of SIGPIPE when it next prints.
        _detach(["cat"], stdin=output)
        os.close(output)
        sys.stderr.buffer.write(tail)
        if script.returncode == -signal.SIGKILL and time.monotonic() >= end_s - POLL_S:
            raise NoAnswer(f"{program} did not finish within {limit_s:.0f} s, and was killed")
        if script.returncode != 0:
            raise NoAnswer(failure_of(program, script.returncode, tail.decode(errors="replace")))


def _write_private(path: Path, text: str) -> None:
    path.touch(mode=0o600)
    path.write_text(text, encoding="utf-8")


def _detach(command: Sequence[str], stdin: int = subprocess.DEVNULL) -> None:
    null = subprocess.DEVNULL
    subprocess.Popen(command, stdin=stdin, stdout=null, stderr=null, start_new_session=True)


if __name__ == "__main__":
    serve(Scripts)
