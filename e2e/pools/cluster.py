"""A cluster with TLS and without hosts, on loopback. It needs no root."""

import json
import os
import pwd
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from processes import TIMEOUT_S, adopt_orphans, kill_descendants, wait_for

# Bazel runs a test in a folder that has the programs. Otherwise they are in bazel-bin.
_BUILT = Path("bazel-bin" if Path("bazel-bin").exists() else ".").absolute()
XCE = _BUILT / "cli/xce"
HOST_GRACE_MS = 10_000
HEARTBEAT_FLAG = "--hello-interval-ms=300"
FINAL_STATES = {"COMPLETED", "FAILED", "KILLED", "TIMEOUT", "LOST"}


def _reserve_port() -> socket.socket:
    """While the socket is open, a daemon can listen on its port, but no connection is given it."""
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    return holder


class Cluster:
    """The controllers are called c1, c2 and so on. Commands and jobs run in `folder`."""

    def __init__(self, controllers: int = 1) -> None:
        adopt_orphans()
        self.folder = Path(tempfile.mkdtemp(prefix="xce-pools."))
        self.controllers = [f"c{number + 1}" for number in range(controllers)]
        self.daemons: dict[str, subprocess.Popen[bytes]] = {}
        self._ports = {name: _reserve_port() for name in self.controllers}
        self._masters = ",".join(map(self._address, self.controllers))
        self._env = {"PATH": f"{self.folder}/bin:/usr/bin:/bin", "HOME": str(self.folder)}
        self._env["ABORT_ON_FAILED_XCE_CHECK"] = "1"

    def start(self) -> None:
        """Starts the controllers, and waits until they accept pools."""
        commands = self.folder / "bin"
        commands.mkdir()
        (commands / "xce").symlink_to(XCE)
        for name in ("sbatch", "srun", "sinfo", "squeue", "scontrol"):
            (commands / name).symlink_to(_BUILT / "slurm/xce-slurm")
        self.run("xce", "pki", "init", "pki")
        ca, certificate, key = self._certify("user", pwd.getpwuid(os.geteuid()).pw_name)
        settings = self.folder / ".config/xce/config.toml"
        settings.parent.mkdir(parents=True)
        settings.write_text(
            f'masters = "{self._masters}"\n'
            f'tls_ca = "{ca}"\ntls_cert = "{certificate}"\ntls_key = "{key}"\n'
        )
        if os.geteuid() == 0:  # a job's host authenticates every user but root
            self._env |= {"XCE_TLS_CA": ca, "XCE_TLS_CERT": certificate, "XCE_TLS_KEY": key}
        for name in self.controllers:
            self.start_controller(name)
        release = ".".join(self.run("xce", "version").split()[1].split(".")[:2])
        wait_for("the controllers agree", lambda: self.status()["version"] == release)

    def close(self) -> None:
        for daemon in list(self.daemons):
            self.kill(daemon)
        kill_descendants()
        for holder in self._ports.values():
            holder.close()
        shutil.rmtree(self.folder)

    def start_controller(self, name: str) -> None:
        flags = [f"--host-grace-ms={HOST_GRACE_MS}", "--owner-is-admin"]
        self._start(name, [*self._controller_command(name), *flags], "controller", name[1:])

    def restore(self, backup: str) -> None:
        """Replaces the only controller with one that begins from the backup."""
        self.kill("c1")
        shutil.rmtree(self.folder / "c1")
        self.run_controller("c1", f"--restore={backup}")
        self.start_controller("c1")

    def run_controller(self, name: str, *flags: str) -> str:
        """Runs a controller with flags that make it exit, and returns its output."""
        return self.run("env", "-i", *self._controller_command(name), *flags)

    def start_scheduler(self, name: str, crash_at: str = "") -> None:
        """Returns when it has joined. `crash_at` names a crash point."""
        command = [_BUILT / "scheduler/xce_scheduler", f"--peers={self._masters}", f"--name={name}"]
        self._start(name, command, "scheduler", name, crash_at)
        joined = f"scheduler {name} joined"
        wait_for(joined, lambda: any(joined in self.log(one) for one in self.controllers))

    def start_worker(self, name: str, *more_flags: str) -> None:
        """Starts a host with one CPU that belongs to no pool, and waits until it is up."""
        self.launch_worker(name, self.folder / name, *more_flags)
        wait_for(f"{name} is up", lambda: self.host_states().get(name) == "UP")

    def launch_worker(self, name: str, data_dir: Path, *more_flags: str) -> None:
        command = [_BUILT / "worker/xcecd", f"--peers={self._masters}", f"--name={name}"]
        flags = [f"--data-dir={data_dir}", "--cpus=1", "--cgroup=none", HEARTBEAT_FLAG]
        self._start(name, [*command, *flags, *more_flags, "--allow-root-jobs"], "worker", name)

    def kill(self, name: str) -> None:
        daemon = self.daemons.pop(name)
        daemon.kill()
        daemon.wait()

    def log(self, name: str) -> str:
        return (self.folder / f"{name}.log").read_text(errors="replace")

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
            env=self._env,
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

    def _address(self, name: str) -> str:
        return f"127.0.0.1:{self._ports[name].getsockname()[1]}"

    def _controller_command(self, name: str) -> list[object]:
        peers = ",".join(f"{one[1:]}={self._address(one)}" for one in self.controllers)
        flags = [f"--id={name[1:]}", f"--peers={peers}", f"--data-dir={self.folder / name}"]
        return [_BUILT / "controller/xce_controller", *flags, "--config=/dev/null"]

    def _certify(self, role: str, name: str) -> tuple[str, str, str]:
        """Returns the authority's certificate, the new certificate and its key."""
        stem = f"{self.folder}/pki/{role}-{name}"
        if not Path(f"{stem}.crt").exists():
            self.run("xce", "pki", "issue", "pki", f"--role={role}", f"--name={name}")
        return f"{self.folder}/pki/ca.crt", f"{stem}.crt", f"{stem}.key"

    def _start(
        self, name: str, command: list[object], role: str, certified: str, crash_at: str = ""
    ) -> None:
        ca, certificate, key = self._certify(role, certified)
        flags = [f"--tls-ca={ca}", f"--tls-cert={certificate}", f"--tls-key={key}"]
        if role != "controller":
            flags.append("--config=/dev/null")
        with (self.folder / f"{name}.log").open("a") as log:
            self.daemons[name] = subprocess.Popen(
                [*map(str, command), *flags, "--log-format=text"],
                cwd=self.folder,
                env=self._env | ({"XCE_CRASH_AT": crash_at} if crash_at else {}),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,  # Ctrl-C reaches only this process, which cleans up
            )
