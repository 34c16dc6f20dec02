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
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

ROOT = Path(__file__).absolute().parents[2]
# Bazel starts tests in a directory that is laid out like bazel-bin.
_DEFAULT_BUILT = Path.cwd() if "TEST_TMPDIR" in os.environ else ROOT / "bazel-bin"
BUILT = Path(os.environ.get("XCE_BUILT") or _DEFAULT_BUILT).absolute()
TIMEOUT_S = 120


def wait_until(what: str, done: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not done():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting until {what}")
        time.sleep(0.02)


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
        addresses = free_addresses(2 * controllers)
        self._addresses = addresses[:controllers]
        self.metrics_addresses = addresses[controllers:] if metrics else []
        self._daemons: dict[str, subprocess.Popen[bytes]] = {}
        self.env = {
            "HOME": str(self.home),
            "PATH": f"{BUILT}/cli:/usr/bin:/bin",
            "PYTHONDONTWRITEBYTECODE": "1",
            "PYTHONPATH": str(ROOT / "python"),
            "XCE_LIBRARY": str(BUILT / "libxce/abi/libxce.so.0"),
            "XCE_MASTERS": ",".join(self._addresses),
        }

    def start_controller(self, number: int) -> None:
        peers = ",".join(f"{i}={address}" for i, address in enumerate(self._addresses, 1))
        members = ["--id", str(number), "--peers", peers] if "," in peers else ["--single"]
        flags = ["--listen", self._addresses[number - 1], "--data-dir", f"c{number}", *members]
        if self.metrics_addresses:
            flags += ["--metrics-listen", self.metrics_addresses[number - 1]]
        self._start(f"c{number}", [f"{BUILT}/controller/xce_controller", *flags])

    def start_scheduler(self) -> None:
        self._start("scheduler", [f"{BUILT}/scheduler/xce_scheduler"])

    def start_api_server(self, *flags: str) -> str:
        """Returns the address at which it will listen."""
        [address] = free_addresses(1)
        self._start("api", [f"{BUILT}/apiserver/xce_apiserver", "--listen", address, *flags])
        return address

    def start_worker(self, name: str, *flags: str, wrapper: Sequence[str] = ()) -> None:
        command = [*wrapper, f"{BUILT}/worker/xcecd", "--name", name, *flags]
        command += ["--data-dir", str(self.directory / name)]
        self._start(name, command + ["--jobs-as-root"] * (os.geteuid() == 0))

        def joined() -> bool:
            hosts = self.json("hosts")["hosts"]
            return any(host["name"] == name and host["state"] == "UP" for host in hosts)

        wait_until(f"worker {name} has joined", joined)

    def kill_controller(self, number: int) -> None:
        daemon = self._daemons.pop(f"c{number}")
        daemon.kill()
        daemon.wait()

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

    def stop(self) -> None:
        for daemon in reversed(self._daemons.values()):
            daemon.terminate()
            try:
                daemon.wait(TIMEOUT_S)
            except subprocess.TimeoutExpired:
                daemon.kill()

    def _start(self, name: str, command: list[str]) -> None:
        with (self.directory / f"{name}.log").open("a") as log:
            self._daemons[name] = subprocess.Popen(
                [*command, "--config", "/dev/null"],
                cwd=self.directory,
                env=self.env,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )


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
            cluster.start_scheduler()
            yield cluster
        finally:
            try:
                cluster.end_jobs()
            finally:
                cluster.stop()
                os.chdir(directory_before)
                os.environ.clear()
                os.environ.update(before)
