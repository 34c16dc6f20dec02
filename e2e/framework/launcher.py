"""Starts the daemons of a cluster on loopback, for all tests that are written in Python."""

from __future__ import annotations

import contextlib
import os
import socket
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

CONTROLLER = "controller/xce_controller"
SCHEDULER = "scheduler/xce_scheduler"
WORKER = "worker/xcecd"
API_SERVER = "apiserver/xce_apiserver"
STOP_TIMEOUT_S = 120


def find_program(programs: Path, program: str) -> Path:
    """`programs` is laid out like bazel-bin or like an installation, or has no subfolders."""
    name = Path(program).name
    places = (programs / place for place in (program, name, f"sbin/{name}", f"bin/{name}"))
    return next((place for place in places if place.is_file()), programs / program)


class Launcher:
    """The daemons of one cluster, by name. The controllers are called c1, c2 and so on.

    Each daemon runs in `folder`, where it has NAME.log and the data directory NAME. A start returns
    at once. Its flags follow those that the launcher chooses, and its options are those of start().
    Set these attributes before the first start:

    config: the daemons' --config, or None for no such flag.
    shared_log: one log for all daemons.
    single: whether the only controller gets --single instead of --id and --peers.
    """

    def __init__(
        self, folder: Path, programs: Path, env: Mapping[str, str], controllers: int = 1
    ) -> None:
        self.folder = folder
        self.programs = programs
        self.env = {"ABORT_ON_FAILED_XCE_CHECK": "1", **env}
        self.controllers = [f"c{number + 1}" for number in range(controllers)]
        self.daemons: dict[str, subprocess.Popen[bytes]] = {}
        self.config: str | None = os.devnull
        self.shared_log: Path | None = None
        self.single = controllers == 1
        self._pki: Path | None = None
        self._ports: dict[str, socket.socket] = {}

    def address(self, name: str) -> str:
        """Reserves a port until close(). A daemon can listen on it, but no connection gets it."""
        if name not in self._ports:
            holder = self._ports[name] = socket.socket()
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            holder.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{self._ports[name].getsockname()[1]}"

    @property
    def masters(self) -> str:
        """The addresses of the controllers, as for XCE_MASTERS."""
        return ",".join(map(self.address, self.controllers))

    def use_tls(self) -> None:
        """Creates an authority in the folder pki, which certifies all but the API server."""
        self._pki = self.folder / "pki"
        self._run_pki("init")
        self._pki.chmod(0o755)

    def certify(self, role: str, name: str, owner: int | None = None) -> dict[str, str]:
        """Returns tls_ca, tls_cert and tls_key, or nothing without TLS. `owner` gets the key."""
        if self._pki is None:
            return {}
        stem = f"{self._pki}/{role}-{name}"
        if not os.path.exists(f"{stem}.crt"):
            self._run_pki("issue", f"--role={role}", f"--name={name}")
        if owner is not None:
            os.chown(f"{stem}.key", owner, owner)
        files = f"{self._pki}/ca.crt", f"{stem}.crt", f"{stem}.key"
        return dict(zip(("tls_ca", "tls_cert", "tls_key"), files))  # noqa: B905 (Python 3.9)

    def tls_flags(self, role: str, name: str, owner: int | None = None) -> list[str]:
        """The same as flags."""
        files = self.certify(role, name, owner)
        return [f"--{key.replace('_', '-')}={path}" for key, path in files.items()]

    def controller_flags(self, name: str) -> list[str]:
        """The flags with which start_controller() begins, except for TLS."""
        flags = ["--listen", self.address(name), "--data-dir", str(self.folder / name)]
        peers = ",".join(f"{one[1:]}={self.address(one)}" for one in self.controllers)
        members = ["--single"] if self.single else ["--id", name[1:], "--peers", peers]
        return [*flags, *members, *self._config_flags()]

    def start_controller(self, name: str, *flags: str, **options: Any) -> subprocess.Popen[bytes]:
        """Starts or restarts one of `controllers`."""
        own = [*self.controller_flags(name), *self.tls_flags("controller", name[1:])]
        return self.start(name, CONTROLLER, *own, *flags, **options)

    def start_scheduler(self, name: str, *flags: str, **options: Any) -> subprocess.Popen[bytes]:
        """Starts a scheduler with this name."""
        own = self._member_flags("scheduler", name, options.get("user"))
        return self.start(name, SCHEDULER, *own, *flags, **options)

    def start_worker(
        self, name: str, *flags: str, data_dir: Path | None = None, **options: Any
    ) -> subprocess.Popen[bytes]:
        """Starts the worker of the host with this name."""
        own = [*self._member_flags("worker", name), f"--data-dir={data_dir or self.folder / name}"]
        return self.start(name, WORKER, *own, *flags, **options)

    def start_api_server(self, name: str, *flags: str, **options: Any) -> str:
        """Returns the address at which it will listen."""
        own = ["--listen", self.address(name), "--peers", self.masters]
        self.start(name, API_SERVER, *own, *flags, **options)
        return self.address(name)

    def start(
        self,
        name: str,
        program: str,
        *flags: str,
        programs: Path | None = None,
        wrapper: Sequence[str] = (),
        user: int | None = None,
        crash_at: str = "",
        own_session: bool = False,
    ) -> subprocess.Popen[bytes]:
        """Starts a program with only these flags. `crash_at` names a crash point.

        Ctrl-C does not reach a daemon with its `own_session`.
        """
        with (self.shared_log or self.folder / f"{name}.log").open("a") as log:
            self.daemons[name] = subprocess.Popen(
                [*wrapper, find_program(programs or self.programs, program), *flags],
                cwd=self.folder,
                env={**self.env, "XCE_CRASH_AT": crash_at} if crash_at else self.env,
                user=user,
                group=user,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=own_session,
            )
        return self.daemons[name]

    def kill(self, *names: str) -> None:
        """Sends SIGKILL to each daemon, and waits for its end."""
        for name in names:
            daemon = self.daemons.pop(name)
            daemon.kill()
            daemon.wait()

    def stop(self, name: str) -> None:
        """Sends SIGTERM. Kills the daemon and raises TimeoutExpired after STOP_TIMEOUT_S."""
        self.daemons[name].terminate()
        try:
            self.daemons[name].wait(STOP_TIMEOUT_S)
        finally:
            self.kill(name)

    def stop_all(self) -> None:
        """Stops the daemons, the last one first. Jobs keep running."""
        with contextlib.ExitStack() as stack:
            for name in self.daemons:
                stack.callback(self.stop, name)

    def close(self) -> None:
        """Kills the daemons that are left, and releases the ports."""
        self.kill(*self.daemons)
        while self._ports:
            self._ports.popitem()[1].close()

    def exited(self) -> list[str]:
        """Returns the daemons that have exited without being stopped."""
        return [name for name, daemon in self.daemons.items() if daemon.poll() is not None]

    def log(self, name: str) -> str:
        """Returns what a daemon has logged since its first start."""
        return (self.shared_log or self.folder / f"{name}.log").read_text(errors="replace")

    def _config_flags(self) -> list[str]:
        return [] if self.config is None else ["--config", self.config]

    def _member_flags(self, role: str, name: str, owner: int | None = None) -> list[str]:
        flags = ["--name", name, "--peers", self.masters, *self._config_flags()]
        return [*flags, *self.tls_flags(role, name, owner)]

    def _run_pki(self, verb: str, *flags: str) -> None:
        command = [str(find_program(self.programs, "cli/xce")), "pki", verb, str(self._pki), *flags]
        subprocess.run(command, env=self.env, check=True, stdout=subprocess.DEVNULL)
