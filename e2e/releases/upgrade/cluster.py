"""A cluster on loopback, in which each part can run a different release."""

import http.client
import json
import os
import shutil
import subprocess
import threading
from pathlib import Path
from typing import Any

import releases
from failure import TIMEOUT_S, Failure, wait_until
from launcher import Launcher
from plan import CONTROLLERS, WORKERS
from releases import Release

SNAPSHOT_TRAILING = 10
_SNAPSHOT_LOG_BYTES = 50_000
_SYSTEM_PATH = "/usr/bin:/bin"


def controller_id(name: str) -> int:
    """Returns 2 for c2."""
    return CONTROLLERS.index(name) + 1


class Cluster:
    """Starts and replaces the parts, and runs the installed clients. Methods raise Failure."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.release_of: dict[str, Release] = {}
        self._launcher = launcher = Launcher(
            folder, folder, {"PATH": _SYSTEM_PATH}, len(CONTROLLERS)
        )
        self.kill, self.exited, self.log = launcher.kill, launcher.exited, launcher.log
        self._daemons, self._address, self._masters = (
            launcher.daemons,
            launcher.address,
            launcher.masters,
        )
        # REST requests wait while the only API server restarts, as behind a load balancer.
        self._api_in_service = threading.RLock()

    def start(self, release: Release) -> None:
        """Starts every part, and waits until the cluster is ready."""
        self._install_clients(release)
        for name in (*CONTROLLERS, "scheduler", "apiserver", *WORKERS):
            self._start(name, release)
        for name in self._daemons:
            self._wait_for(name)

    def replace(self, name: str, release: Release) -> None:
        """Restarts a part with the same flags, and waits until it is back."""
        if name == "clients":
            self._install_clients(release)
        elif name == "apiserver":
            with self._api_in_service:
                self._restart(name, release)
        else:
            self._restart(name, release)

    def attempt(self, *command: str) -> subprocess.CompletedProcess[str]:
        """Runs a client command, which may fail. Thread-safe."""
        path = f"{self.folder}/clients:{_SYSTEM_PATH}"
        try:
            return subprocess.run(
                command,
                cwd=self.folder,
                env={"PATH": path, "HOME": str(self.folder), "XCE_MASTERS": self._masters},
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                timeout=TIMEOUT_S,
                check=False,
            )
        except subprocess.TimeoutExpired as error:
            raise Failure(str(error)) from error

    def run(self, *command: str) -> str:
        """Returns the output of a client command that must succeed. Thread-safe."""
        done = self.attempt(*command)
        if done.returncode != 0:
            raise Failure(f"{' '.join(command)}: exit {done.returncode}: {done.stderr.strip()}")
        return done.stdout.strip()

    def rest(self, path: str, body: object = None, key: str = "") -> Any:
        """Sends a GET, or a POST with an idempotency key, once. Thread-safe."""
        headers = {"Content-Type": "application/json", "Idempotency-Key": key} if body else {}
        method, text = ("POST", json.dumps(body)) if body else ("GET", None)
        with self._api_in_service:
            connection = http.client.HTTPConnection(self._address("apiserver"), timeout=TIMEOUT_S)
            try:
                connection.request(method, f"/api/v1/{path}", text, headers)
                response = connection.getresponse()
                answer = response.read().decode()
            except (OSError, http.client.HTTPException) as error:
                raise Failure(f"{method} {path}: {error}") from error
            finally:
                connection.close()
        if response.status >= http.HTTPStatus.MULTIPLE_CHOICES:
            raise Failure(f"{method} {path}: status {response.status}: {answer.strip()}")
        return json.loads(answer)

    def status(self) -> Any:
        """Returns the primary's status."""
        return json.loads(self.run("xce", "cluster", "status", "--json", "--deadline", "60s"))

    def make_primary(self, name: str) -> None:
        """Transfers the primary role."""
        target = controller_id(name)

        def is_primary() -> bool:
            self.attempt("xce", "cluster", "transfer", "--to", str(target))
            return bool(self.status()["leader_id"] == target)

        wait_until(f"{name} is the primary", is_primary)

    def _install(self, release: Release, programs: tuple[str, ...], folder: Path) -> None:
        """Replaces programs in place, as a package does."""
        folder.mkdir(exist_ok=True)
        for program in programs:
            shutil.copy(release.folder / program, folder / "new")
            (folder / "new").rename(folder / Path(program).name)

    def _install_clients(self, release: Release) -> None:
        folder = self.folder / "clients"
        self._install(release, releases.CLIENTS, folder)
        for name in self.run("xce-slurm", "--list").split():
            if not (folder / name).exists():
                (folder / name).symlink_to("xce-slurm")
        self.release_of["clients"] = release

    def _start(self, name: str, release: Release) -> None:
        with (self.folder / f"{name}.log").open("a") as log:
            print(f"=== release {release.version}", file=log)
        if name in CONTROLLERS:
            flags = [
                f"--snapshot-log-bytes={_SNAPSHOT_LOG_BYTES}",
                f"--snapshot-trailing={SNAPSHOT_TRAILING}",
            ]
            self._launcher.start_controller(name, *flags, programs=release.folder)
        elif name == "apiserver":
            self._launcher.start_api_server(name, "--name", name, programs=release.folder)
        elif name == "scheduler":
            self._launcher.start_scheduler(name, programs=release.folder)
        else:
            self._install(release, releases.WORKER, self.folder / f"{name}-bin")
            flags = ["--cpus=32", "--memory-mb=32000", "--cgroup=none"]
            flags += ["--jobs-as-root"] * (os.getuid() == 0)
            self._launcher.start_worker(name, *flags, programs=self.folder / f"{name}-bin")
        self.release_of[name] = release

    def _restart(self, name: str, release: Release) -> None:
        if daemon := self._daemons.get(name):
            if daemon.poll() is not None:
                raise Failure(f"{name} has exited with code {daemon.returncode}")
            daemon.terminate()
            wait_until(f"{name} stops", lambda: daemon.poll() is not None)
        self._start(name, release)
        self._wait_for(name)

    def _wait_for(self, name: str) -> None:
        def is_ready() -> bool:
            if exited := self.exited():
                raise Failure(f"exited unexpectedly: {', '.join(exited)}")
            try:
                return self._is_ready(name)
            except Failure:
                return False

        wait_until(f"{name} is ready", is_ready)

    def _is_ready(self, name: str) -> bool:
        version = self.release_of[name].version
        if name == "apiserver":
            return bool(self.rest("hosts"))
        if name in WORKERS:
            return any(
                (host["name"], host["state"], releases.version_of(host["version"]))
                == (name, "UP", version)
                for host in json.loads(self.run("xce", "hosts", "--json"))["hosts"]
            )
        status = self.status()
        if name == "scheduler":
            return bool(status["scheduler"])
        return any(
            (node["id"], releases.version_of(node["release"])) == (controller_id(name), version)
            and node["connected"]
            and node["match_index"] >= status["commit"]
            for node in status["nodes"]
        )
