"""Starts the daemons and the CLI of one build, for the recordings of 0.1 and 0.7."""

import contextlib
import json
import random
import socket
import subprocess
import sys
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[3] / "e2e/framework"))
from launcher import CONTROLLER, WORKER, Launcher
from waiting import Waiter

# The members of the recorded cluster. The recorder listens on these addresses in a network
# namespace of its own; the test uses free ports and --dial.
MEMBERS = {node: f"127.77.0.{node}:9990" for node in (1, 2, 3)}
NOBODY = 65534
LIMIT_S = 60
wait_until = Waiter(LIMIT_S, TimeoutError)


def free_addresses(count: int) -> list[str]:
    """Chooses ports below the ephemeral range, which outgoing connections cannot take."""
    addresses: set[str] = set()
    while len(addresses) < count:
        port = random.randrange(10_000, 32_000)
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            addresses.add(f"127.0.0.1:{port}")
    return list(addresses)


def peers_flag(nodes: list[int]) -> list[str]:
    return ["--peers", ",".join(f"{node}={MEMBERS[node]}" for node in nodes)]


class Programs:
    """The processes of one cluster. Their data directories and logs lie in `directory`."""

    def __init__(self, binaries: Path, directory: Path, masters: list[str]) -> None:
        self.binaries = binaries
        self.directory = directory
        env = {"PATH": "/usr/bin:/bin", "TZ": "UTC", "XCE_MASTERS": ",".join(masters)}
        self._launcher = launcher = Launcher(directory, binaries, env)
        self.env, self.running = launcher.env, launcher.daemons
        self.kill, self.log = launcher.kill, launcher.log

    def start(self, name: str, program: str, args: list[str], crash_at: str = "") -> None:
        self._launcher.start(name, program, "--log-format", "text", *args, crash_at=crash_at)

    def start_controller(self, name: str, args: list[str], crash_at: str = "") -> None:
        common = ["--data-dir", str(self.directory / name), "--host-grace-ms", "600000"]
        self.start(name, CONTROLLER, common + args, crash_at)

    def start_worker(self, number: int, args: list[str]) -> None:
        name = f"w{number}"
        common = ["--name", f"host{number}", "--data-dir", str(self.directory / name)]
        self.start(name, WORKER, [*common, "--cpus", "16", "--memory-mb", "4096", *args])

    def try_xce(self, *args: str, user: int | None = None) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.binaries / "cli/xce", "--json", "--deadline", str(LIMIT_S), *args],
            env=self.env,
            cwd=self.directory,
            user=user,
            group=user,
            capture_output=True,
            text=True,
            timeout=2 * LIMIT_S,
            check=False,
        )

    def xce(self, *args: str, user: int | None = None) -> Any:
        """Runs a command that must succeed, and returns its JSON."""
        done = self.try_xce(*args, user=user)
        if done.returncode != 0:
            raise RuntimeError(f"xce {' '.join(args)}: {done.stderr}")
        return json.loads(done.stdout)

    def make_primary(self, node: int) -> None:
        wait_until(
            f"controller {node} as the primary",
            lambda: self.try_xce("cluster", "transfer", "--to", str(node)).returncode == 0,
        )

    def wait_for_state(self, job: int | str, state: str) -> None:
        wait_until(f"job {job} {state}", lambda: self.xce("job", str(job))["state"] == state)
