"""A real cluster on loopback, for the package's tests and its benchmark."""

from __future__ import annotations

import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[2] / "e2e/framework"))
from launcher import Launcher
from waiting import Waiter

ROOT = Path(__file__).absolute().parents[2]
# Bazel starts tests in a directory that is laid out like bazel-bin.
_DEFAULT_BUILT = Path.cwd() if "TEST_TMPDIR" in os.environ else ROOT / "bazel-bin"
BUILT = Path(os.environ.get("XCE_BUILT") or _DEFAULT_BUILT).absolute()
TIMEOUT_S = 120
wait_until = Waiter(TIMEOUT_S, TimeoutError)


def wait_for_file(path: str | Path) -> str:
    """For a job that must keep running until its test lets it end."""
    while not os.path.exists(path):
        time.sleep(0.01)
    return "opened"


def free_addresses(count: int) -> list[str]:
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(socket.socket()) for _ in range(count)]
        for each in sockets:
            each.bind(("127.0.0.1", 0))
        return [f"127.0.0.1:{each.getsockname()[1]}" for each in sockets]


class Cluster:
    """Controllers, a scheduler and workers. Their data and logs are in `directory`."""

    def __init__(self, directory: Path, controllers: int, metrics: bool = False) -> None:
        self.directory = directory
        self.home = directory / "home"
        self.home.mkdir()
        env = {
            "HOME": str(self.home),
            "PATH": f"{BUILT}/cli:/usr/bin:/bin",
            "PYTHONDONTWRITEBYTECODE": "1",
            "PYTHONPATH": str(ROOT / "python"),
            "XCE_LIBRARY": str(BUILT / "libxce/abi/libxce.so.0"),
        }
        self.launcher = Launcher(directory, BUILT, env, controllers)
        self.env = self.launcher.env
        self.env["XCE_MASTERS"] = self.launcher.masters
        names = self.launcher.controllers if metrics else []
        self.metrics_addresses = [self.launcher.address(f"{name} metrics") for name in names]

    def start_controller(self, number: int) -> None:
        metrics = self.metrics_addresses[number - 1 : number]
        flags = [f"--metrics-listen={at}" for at in metrics]
        flags += ["--owner-is-admin"] * (os.geteuid() != 0)
        self.launcher.start_controller(f"c{number}", *flags)

    def start_worker(self, name: str, *flags: str, wrapper: Sequence[str] = ()) -> None:
        as_root = ["--jobs-as-root"] * (os.geteuid() == 0)
        self.launcher.start_worker(name, *flags, *as_root, wrapper=wrapper)

        def joined() -> bool:
            hosts = self.json("hosts")["hosts"]
            return any(host["name"] == name and host["state"] == "UP" for host in hosts)

        wait_until(f"worker {name} has joined", joined)

    def kill_controller(self, number: int) -> None:
        self.launcher.kill(f"c{number}")

    def primary(self) -> int:
        self.xce("queues")  # waits for a primary
        return int(self.json("cluster", "status")["leader_id"])

    def xce(self, *arguments: object) -> str:
        """Runs the `xce` command, which must succeed, and returns its output."""
        command = [f"{BUILT}/cli/xce", *map(str, arguments)]
        return subprocess.check_output(command, env=self.env, text=True, timeout=TIMEOUT_S)

    def json(self, *arguments: object) -> Any:
        return json.loads(self.xce("--json", *arguments))

    def python(self, source: str, **env: str) -> subprocess.CompletedProcess[str]:
        """Runs a program as a user of this cluster."""
        return subprocess.run(
            [sys.executable, "-c", source],
            env={**self.env, **env},
            cwd=self.home,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
        )

    def end_jobs(self) -> None:
        if ids := [job["id"] for job in self.json("jobs", "--state", "alive")["jobs"]]:
            subprocess.run(
                [f"{BUILT}/cli/xce", "kill", "--quiet", "--state", "alive"], env=self.env
            )
            wait_until(f"{ids} end", lambda: not self.json("jobs", "--state", "alive")["jobs"])


@contextlib.contextmanager
def running(controllers: int = 1, metrics: bool = False) -> Iterator[Cluster]:
    """Starts a cluster without workers. Meanwhile, this process has its user's environment."""
    before, directory_before = dict(os.environ), os.getcwd()
    # A short path, because the daemons create Unix sockets in it.
    with tempfile.TemporaryDirectory(prefix="py-", dir="/tmp") as directory:
        cluster = Cluster(Path(directory), controllers, metrics)
        try:
            os.environ.clear()
            os.environ.update(cluster.env)
            os.chdir(cluster.home)
            for number in range(1, controllers + 1):
                cluster.start_controller(number)
            cluster.launcher.start_scheduler("scheduler")
            yield cluster
        finally:
            try:
                cluster.end_jobs()
            finally:
                cluster.launcher.stop_all()
                cluster.launcher.close()
                os.chdir(directory_before)
                os.environ.clear()
                os.environ.update(before)
