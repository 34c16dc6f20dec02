"""Breaks the hosts and controllers of a site that was started with --faults and --network.

See e2e/framework/site.cc. Only processes that descend from the site are ever signalled.
"""

import contextlib
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "e2e/framework"))
from waiting import Waiter

HOSTS = ["n1", "n2", "n3", "n4"]
CONTROLLERS = range(3)
FINAL_STATES = {"COMPLETED", "FAILED", "KILLED", "TIMEOUT", "LOST"}
SITE_PID = os.getppid()


def run(*command: object) -> str:
    """Runs a command that must succeed, and returns its output."""
    words = [str(word) for word in command]
    done = subprocess.run(words, capture_output=True, text=True, timeout=120)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(words)} exited with {done.returncode}: {done.stderr}")
    return done.stdout


wait_for = Waiter(90, lambda what: AssertionError(f"{what}\n{run('xce', 'jobs', '--steps')}"))


def job(job_id: int) -> Any:
    return json.loads(run("xce", "job", job_id, "--output", "json"))


def host_states() -> dict[str, str]:
    hosts = json.loads(run("xce", "hosts", "--output", "json"))["hosts"]
    return {host["name"]: host["state"] for host in hosts}


def ask_site(request: str) -> str:
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as connection:
        connection.connect(os.environ["XCE_SITE_CONTROL"])
        connection.send(request.encode())
        reply = connection.recv(4096).decode()
    if reply.startswith("error"):
        raise AssertionError(f"{request}: {reply}")
    return reply


def site_processes() -> dict[int, str]:
    """The state letter of each living descendant of the site, parents first."""
    children: dict[int, list[tuple[int, str]]] = {}
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError, IndexError, ValueError):
            state, parent = stat.read_text().rsplit(")", 1)[1].split()[:2]
            children.setdefault(int(parent), []).append((int(stat.parent.name), state))
    found = list(children.get(SITE_PID, []))
    for pid, _ in found:
        found.extend(children.get(pid, []))
    return {pid: state for pid, state in found if state != "Z"}


def send(pids: list[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Faults:
    """Remembers what it broke, so that repair() can undo it."""

    def __init__(self) -> None:
        self._unplugged: set[str] = set()
        self._off: set[str] = set()
        self._frozen: dict[str, list[int]] = {}

    def unplug(self, host: str) -> None:
        self._pull(self._worker(host))

    def freeze(self, host: str) -> None:
        """Stops every process of the host, like a paused virtual machine."""
        stopped = self._frozen.setdefault(host, [])
        while running := [
            pid
            for pid, state in self._processes(host).items()
            if state != "T" and pid not in stopped
        ]:
            send(running, signal.SIGSTOP)
            stopped += running

    def pause_worker(self, host: str) -> None:
        """Stops the worker daemon, but not the host's jobs."""
        self._frozen[host] = [int(ask_site(f"pid {self._worker(host)}"))]
        send(self._frozen[host], signal.SIGSTOP)

    def power_off(self, host: str) -> None:
        """The host goes silent: its peers do not even see their connections close."""
        self.unplug(host)
        self.freeze(host)
        send(list(self._processes(host)), signal.SIGKILL)
        del self._frozen[host]
        self._off.add(self._worker(host))

    def power_off_controller(self, number: int) -> None:
        daemon = f"controller {number}"
        pid = int(ask_site(f"pid {daemon}"))
        self._pull(daemon)
        if pid in site_processes():
            send([pid], signal.SIGKILL)
        self._off.add(daemon)

    def primary(self) -> int:
        return int(ask_site("primary"))

    def repair(self) -> None:
        """Plugs in, thaws and boots everything."""
        for daemon in self._unplugged:
            ask_site(f"plug {daemon}")
        for pids in self._frozen.values():
            send(pids, signal.SIGCONT)
        for daemon in sorted(self._off):
            ask_site(f"start {daemon}")
        self._unplugged, self._off, self._frozen = set(), set(), {}

    def _pull(self, daemon: str) -> None:
        ask_site(f"pull {daemon}")
        self._unplugged.add(daemon)

    def _worker(self, host: str) -> str:
        return f"worker {HOSTS.index(host)}"

    def _processes(self, host: str) -> dict[int, str]:
        """Each host has its own UTS namespace."""

        def namespace(pid: object) -> str:
            try:
                return os.readlink(f"/proc/{pid}/ns/uts")
            except OSError:
                return ""

        own = namespace(ask_site(f"pid {self._worker(host)}"))
        if own in ("", namespace("self")):
            raise AssertionError(f"the worker of {host} is not running")
        return {pid: state for pid, state in site_processes().items() if namespace(pid) == own}
