"""An `xce up` cluster whose owner gives certificates to other users."""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).absolute().parents[3] / "e2e/framework"))
from waiting import Waiter

# Bazel starts tests in a directory that is laid out like bazel-bin.
BUILT = Path("." if "TEST_TMPDIR" in os.environ else "bazel-bin").absolute()
TIMEOUT_S = 120
wait_until = Waiter(TIMEOUT_S)


@dataclass
class User:
    """Runs command lines of `xce` and the Slurm commands, such as "squeue -h"."""

    name: str
    env: dict[str, str]

    def run(self, line: str) -> subprocess.CompletedProcess[str]:
        words = shlex.split(line)
        program = ["cli/xce"] if words[0] == "xce" else ["slurm/xce-slurm", words[0]]
        return subprocess.run(
            [str(BUILT / program[0]), *program[1:], *words[1:]],
            env=self.env,
            cwd=self.env["HOME"],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
            check=False,
        )

    def __call__(self, line: str) -> str:
        """Returns the output of a command that must succeed."""
        done = self.run(line)
        if done.returncode != 0:
            raise AssertionError(f"{self.name}: {line}: {done.returncode}: {done.stderr}")
        return done.stdout.strip()

    def json(self, line: str) -> Any:
        return json.loads(self(f"{line} --json"))

    def write(self, name: str, text: str) -> None:
        Path(self.env["HOME"], name).write_text(text)

    def read(self, name: str) -> str:
        return Path(self.env["HOME"], name).read_text()


class SharedCluster:
    """Its owner is an administrator."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.pki = folder / "data/pki"
        self.owner = self._user_with_home("owner", {})
        with (folder / "up.log").open("w") as log:
            self._up = subprocess.Popen(
                [BUILT / "cli/xce", "up", f"--data-dir={folder}/data"],
                env=self.owner.env,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def _user_with_home(self, name: str, env: dict[str, str]) -> User:
        (self.folder / name).mkdir()
        return User(name, {"HOME": str(self.folder / name), "PATH": "/usr/bin:/bin", **env})

    def _web_address(self) -> str:
        def greeted() -> re.Match[str] | None:
            log = (self.folder / "up.log").read_text()
            assert self._up.poll() is None, log
            return re.search(r"http://(\S+?)/#token", log)

        found = wait_until("the cluster is up", greeted)
        assert found is not None
        return found[1]

    def add_user(self, name: str) -> User:
        """The name must be that of a user of this machine."""
        self._web_address()
        files = self.owner.json(f"xce pki issue {self.pki} --role user --name {name}")
        [note] = self.folder.glob("owner/.config/xce/up.*.toml")
        [masters] = re.findall(r"""^masters = ["'](.*)["']$""", note.read_text(), re.M)
        tls = {f"XCE_TLS_{key.upper()}": path for key, path in files.items()}
        return self._user_with_home(name, {"XCE_MASTERS": masters, **tls})

    def rest_status(self, token: str) -> int:
        """Returns the HTTP status of a read with this token."""
        connection = http.client.HTTPConnection(self._web_address(), timeout=TIMEOUT_S)
        with contextlib.closing(connection):
            connection.request("GET", "/api/v1/jobs", headers={"Authorization": f"Bearer {token}"})
            return connection.getresponse().status

    @contextlib.contextmanager
    def controller_frozen(self) -> Iterator[None]:
        tasks = Path(f"/proc/{self._up.pid}/task").iterdir()
        children = [int(pid) for task in tasks for pid in (task / "children").read_text().split()]
        [pid] = (pid for pid in children if "--single" in Path(f"/proc/{pid}/cmdline").read_text())
        os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(pid, signal.SIGCONT)

    def stop(self) -> None:
        self._up.terminate()
        self._up.wait(TIMEOUT_S)


@contextlib.contextmanager
def running() -> Iterator[SharedCluster]:
    # A short path, because the daemons create Unix sockets in it.
    with tempfile.TemporaryDirectory(prefix="roles-", dir="/tmp") as folder:
        cluster = SharedCluster(Path(folder))
        try:
            yield cluster
        finally:
            cluster.stop()
