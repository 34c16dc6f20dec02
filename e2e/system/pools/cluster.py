"""A cluster with TLS and without hosts, on loopback. It needs no root."""

import json
import os
import pwd
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[3] / "e2e/framework"))
from descendants import adopt_orphans, kill_descendants
from launcher import CONTROLLER, Launcher
from waiting import Waiter

TIMEOUT_S = 60
wait_for = Waiter(TIMEOUT_S)

# Bazel runs a test in a folder that has the programs. Otherwise they are in bazel-bin.
_BUILT = Path("bazel-bin" if Path("bazel-bin").exists() else ".").absolute()
XCE = _BUILT / "cli/xce"
HOST_GRACE_MS = 10_000
HEARTBEAT_FLAG = "--hello-interval-ms=300"
_TEXT_LOG = "--log-format=text"
FINAL_STATES = {"COMPLETED", "FAILED", "KILLED", "TIMEOUT", "LOST"}


class Cluster:
    """The controllers are called c1, c2 and so on. Commands and jobs run in `folder`."""

    def __init__(self, controllers: int = 1) -> None:
        adopt_orphans()
        self.folder = Path(tempfile.mkdtemp(prefix="xce-pools."))
        env = {"PATH": f"{self.folder}/bin:/usr/bin:/bin", "HOME": str(self.folder)}
        self._launcher = launcher = Launcher(self.folder, _BUILT, env, controllers)
        launcher.single = False
        self.controllers, self.daemons = launcher.controllers, launcher.daemons
        self.kill, self.log = launcher.kill, launcher.log

    def start(self) -> None:
        """Starts the controllers, and waits until they accept pools."""
        commands = self.folder / "bin"
        commands.mkdir()
        (commands / "xce").symlink_to(XCE)
        for name in ("sbatch", "srun", "sinfo", "squeue", "scontrol"):
            (commands / name).symlink_to(_BUILT / "slurm/xce-slurm")
        self._launcher.use_tls()
        files = self._launcher.certify("user", pwd.getpwuid(os.geteuid()).pw_name)
        settings = self.folder / ".config/xce/config.toml"
        settings.parent.mkdir(parents=True)
        values = {"masters": self._launcher.masters, **files}
        settings.write_text("".join(f'{key} = "{value}"\n' for key, value in values.items()))
        if os.geteuid() == 0:  # a job's host authenticates every user but root
            self._launcher.env |= {f"XCE_{key.upper()}": path for key, path in files.items()}
        for name in self.controllers:  # once a majority runs, it would record the last certificate
            self._launcher.certify("controller", name[1:])
        for name in self.controllers:
            self.start_controller(name)
        release = ".".join(self.run("xce", "version").split()[1].split(".")[:2])
        wait_for("the controllers agree", lambda: self.status()["version"] == release)

    def close(self) -> None:
        self._launcher.close()
        kill_descendants()
        shutil.rmtree(self.folder)

    def start_controller(self, name: str, *more_flags: str) -> None:
        flags = [f"--host-grace-ms={HOST_GRACE_MS}", "--owner-is-admin", *more_flags]
        self._launcher.start_controller(name, *flags, _TEXT_LOG, own_session=True)

    def start_controller_at(self, name: str, other: str) -> None:
        """Starts a controller that listens on the address of `other` instead of its own."""
        launcher = self._launcher
        flags = [*launcher.controller_flags(name), *launcher.tls_flags("controller", name[1:])]
        flags[flags.index("--listen") + 1] = launcher.address(other)
        launcher.start(name, CONTROLLER, *flags, "--owner-is-admin", own_session=True)

    def restore(self, backup: str) -> None:
        """Replaces the only controller with one that begins from the backup."""
        self.kill("c1")
        shutil.rmtree(self.folder / "c1")
        self.run_controller("c1", f"--restore={backup}")
        self.start_controller("c1")

    def run_controller(self, name: str, *flags: str) -> str:
        """Runs a controller with flags that make it exit, and returns its output."""
        own = self._launcher.controller_flags(name)
        return self.run("env", "-i", _BUILT / CONTROLLER, *own, *flags)

    def start_scheduler(self, name: str, crash_at: str = "") -> None:
        """Returns when it has joined. `crash_at` names a crash point."""
        self._launcher.start_scheduler(name, _TEXT_LOG, crash_at=crash_at, own_session=True)
        joined = f"scheduler {name} joined"
        wait_for(joined, lambda: any(joined in self.log(one) for one in self.controllers))

    def start_worker(self, name: str, *more_flags: str) -> None:
        """Starts a host with one CPU that belongs to no pool, and waits until it is up."""
        self.launch_worker(name, self.folder / name, *more_flags)
        wait_for(f"{name} is up", lambda: self.host_states().get(name) == "UP")

    def launch_worker(self, name: str, data_dir: Path, *more_flags: str) -> None:
        flags = ["--cpus=1", "--cgroup=none", HEARTBEAT_FLAG, "--allow-root-jobs", _TEXT_LOG]
        self._launcher.start_worker(name, *flags, *more_flags, data_dir=data_dir, own_session=True)

    def log_tails(self) -> str:
        """The last lines of the daemons, instances and jobs."""
        patterns = ("*.log", "*.out", "*/events", "*/instances/*/log")
        return "".join(
            f"\n--- {path.relative_to(self.folder)}\n"
            + "\n".join(path.read_text(errors="replace").splitlines()[-30:])
            for pattern in patterns
            for path in sorted(filter(Path.is_file, self.folder.glob(pattern)))
        )

    def attempt(self, *command: object) -> subprocess.CompletedProcess[str]:
        """Runs a command that may fail."""
        return subprocess.run(
            [str(word) for word in command],
            cwd=self.folder,
            env=self._launcher.env,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
            check=False,
        )

    def run(self, *command: object) -> str:
        """Returns the output of a command that must succeed."""
        done = self.attempt(*command)
        if done.returncode != 0:
            raise AssertionError(f"{' '.join(done.args)}: exit {done.returncode}: {done.stderr}")
        return done.stdout.rstrip()

    def query(self, *arguments: object) -> Any:
        """Returns what `xce` prints as JSON."""
        return json.loads(self.run("xce", *arguments, "--json"))

    def status(self) -> Any:
        return self.query("cluster", "status", "--deadline", TIMEOUT_S)

    def host_states(self) -> dict[str, str]:
        return {host["name"]: host["state"] for host in self.query("hosts")["hosts"]}

    def sbatch(self, script: str, *options: str) -> int:
        """Submits a bash script, and returns the job's ID."""
        with tempfile.NamedTemporaryFile("w", dir=self.folder) as file:
            print(f"#!/bin/bash\n{script}", file=file, flush=True)
            name = ["--job-name=job", "--open-mode=append"]
            return int(self.run("sbatch", "--parsable", *name, *options, file.name))

    def job(self, job_id: int) -> Any:
        return self.query("job", job_id)

    def lines(self, name: str) -> list[str]:
        """The complete lines of a file in `folder`, which may not exist yet."""
        path = self.folder / name
        return path.read_text().split("\n")[:-1] if path.exists() else []
