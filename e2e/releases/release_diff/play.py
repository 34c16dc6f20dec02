"""Plays one scenario inside sandbox.sh, and prints what each step showed as JSON.

usage: play.py BUILT PACKAGE BUILT PACKAGE < SCENARIO

The first release runs until the scenario's restart, and the second one after it.

After each step, the cluster settles: every thread of the sandbox has blocked, no job is between two
states, and neither the log nor the set of processes has changed.
"""

import datetime
import glob
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import IO, Any

import observe
import scenario
from compare import Run
from installation import TIMEOUT_S, TOP, Failure, Installation, home, install, wait_until
from scenario import USERS, Command, Restart, Scenario, Setting

_QUIET_S = 0.3  # the scheduler writes pending reasons at most every 0.2 s
_TICK_S = 1.5  # the scheduler notices within a second that a delay is over
_REASON_S = 3  # a job that is far back in line gets its reason after two seconds
_PASSES = 2  # work can move to a thread that one pass has already seen
_SOON_S = 15  # a time limit or a start time this near is waited for
_MISSING_JOB = "999"
_LISTS = ("hosts", "queues", "reservations")
_OWN_LINE = "job: "  # tools/job starts its output with this; other lines are messages for users


def _is_runnable(thread: str) -> bool:
    try:
        with open(f"{thread}/stat", "rb", buffering=0) as stat:
            return stat.read().rpartition(b") ")[2].startswith((b"R", b"D"))
    except OSError:  # it has ended
        return False


def _processes_when_idle() -> set[str]:
    """Waits until each thread of the other processes has blocked, and returns those processes."""
    pids = set(filter(str.isdigit, os.listdir("/proc"))) - {str(os.getpid())}
    threads = [thread for pid in pids for thread in glob.glob(f"/proc/{pid}/task/*")]

    def have_blocked() -> bool:
        threads[:] = filter(_is_runnable, threads)
        return not threads

    wait_until("every thread has blocked", have_blocked)
    return pids


def _awaits_reason(job: dict[str, Any]) -> bool:
    """The controllers set `why` for dependencies at submission, and the scheduler adds the text."""
    is_provisional = job["why"] == "none" or (job["why"] == "dependency" and not job["reason"])
    return job["state"] == "PENDING" and is_provisional


def _is_in_transit(job: dict[str, Any]) -> bool:
    state, desired = job["state"], job["desired"]
    if state == "PENDING":
        times = filter(None, (job["begin_time"], job["eligible_time"]))
        waits = (datetime.datetime.fromisoformat(t).timestamp() - time.time() for t in times)
        return any(-_TICK_S * bool(job["retried"]) < wait_s < _SOON_S for wait_s in waits)
    if state not in ("RUNNING", "SUSPENDED"):
        return bool(state == "STARTING")
    if desired != {"RUNNING": "run", "SUSPENDED": "suspend"}[state] or job["stop"] != "none":
        return True
    return bool(state == "RUNNING" and 0 < (job["time_limit_s"] or 0) < _SOON_S)


def _processes() -> dict[str, dict[str, str]]:
    """Returns the variables that tools/job has recorded."""
    return {
        path.name: dict(x.split("=", 1) for x in sorted(path.read_text().split("\0")) if "=" in x)
        for path in sorted((TOP / "seen").iterdir())
    }


def _files() -> dict[str, Any]:
    paths = (p for user in USERS for p in home(user).rglob("*") if p.suffix in (".out", ".err"))
    paths = (path for path in paths if ".cache" not in path.parts)  # Python's own files
    return {
        str(path.relative_to(TOP / "home")): {
            "owner": f"{path.owner()} {path.stat().st_mode & 0o777:o}",
            "lines": sorted(x for x in path.read_text().splitlines() if x.startswith(_OWN_LINE)),
        }
        for path in sorted(paths)
    }


class _Started:
    """A command that may still be running."""

    def __init__(self, command: Command, prefix: str, environment: dict[str, str]) -> None:
        self._view = command.view
        self._output: IO[str] = tempfile.TemporaryFile("a+", dir=TOP, errors="replace")
        self.process = subprocess.Popen(
            ["bash", "-o", "pipefail", "-c", prefix + command.line],
            cwd=home(command.user),
            env=environment,
            user=USERS[command.user],
            group=USERS[command.user],
            extra_groups=[],
            stdin=subprocess.DEVNULL,
            stdout=self._output,
            start_new_session=True,
        )

    def text(self) -> str:
        self._output.seek(0)
        return self._output.read()

    def cpu_ticks(self) -> int:
        if self.process.poll() is not None:
            return 0
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return int(fields[11]) + int(fields[12])

    def result(self) -> dict[str, Any]:
        if self.process.poll() is None:
            return {"exit_code": None}
        return {
            "exit_code": self.process.returncode,
            "output": observe.output(self.text(), self._view),
        }


class _Player:
    def __init__(self, steps: Scenario, before: Path, after: Path) -> None:
        self._cluster = Installation(before, [s for s in steps if isinstance(s, Setting)])
        self._after = after
        variables = re.findall(r"\$\{?(j\d+)", scenario.text_of(steps))
        self._ids = dict.fromkeys(variables, _MISSING_JOB)
        self._background: dict[str, _Started] = {}
        self._is_started = False
        self._progress: object = None
        self._unchanged = 0  # passes since _progress changed
        self._changed_s = 0.0
        self._lists: dict[str, list[dict[str, Any]]] = {}  # as of _progress

    def play(self, step: Command | Restart) -> dict[str, Any]:
        """Returns what the step has printed, and the state in which it leaves the cluster."""
        print(f"--- {step}", file=sys.stderr, flush=True)
        if not self._is_started:
            self._cluster.start()
            self._is_started = True
        for path in (TOP / "seen").glob("filter.*"):  # each step numbers its own calls
            path.unlink()
        result = {}
        if isinstance(step, Restart):
            self._cluster.restart(self._after, step.clients)
        else:
            result = self._run(step)
        wait_until("the cluster has settled", self._has_settled)
        return dict(observe.stable(result | self._state(), time.time()))

    def _run(self, command: Command) -> dict[str, Any]:
        prefix = "".join(f"{name}={value}; " for name, value in self._ids.items())
        started = _Started(command, prefix, self._cluster.environment(command.user))
        if command.background:
            self._background[str(len(self._background) + 1)] = started
            self._changed_s = time.monotonic()
            return {}
        try:
            started.process.wait(TIMEOUT_S)
        except subprocess.TimeoutExpired:
            raise Failure("timed out waiting for the command") from None
        if command.variable and started.process.returncode == 0:
            number = re.search(r'"id": ?(\d+)', started.text()) or re.search(
                r"(\d+)", started.text()
            )
            self._ids[command.variable] = number[1] if number else _MISSING_JOB
        return started.result()

    def _has_settled(self) -> bool:
        if time.monotonic() - self._changed_s < _QUIET_S:
            return False
        pids = _processes_when_idle()
        commit = self._cluster.get("cluster").get("commit", -1)
        progress = (commit, pids, [started.cpu_ticks() for started in self._background.values()])
        if progress != self._progress:
            self._progress, self._changed_s, self._lists = progress, time.monotonic(), {}
            self._unchanged = 0
            return False
        self._unchanged += 1
        if self._unchanged < _PASSES or any(map(_is_in_transit, self._list("jobs"))):
            return False
        lacks_reason = any(map(_awaits_reason, self._list("jobs")))
        return not lacks_reason or time.monotonic() - self._changed_s > _REASON_S

    def _list(self, name: str) -> list[dict[str, Any]]:
        if name not in self._lists:
            answer = self._cluster.get(name)
            if name not in answer:
                raise Failure(f"cannot list the {name}")
            self._lists[name] = answer[name]
        return self._lists[name]

    def _state(self) -> dict[str, Any]:
        return {
            "jobs": {str(job["id"]): job for job in self._list("jobs")},
            **{name: {item["name"]: item for item in self._list(name)} for name in _LISTS},
            "processes": _processes(),
            "files": _files(),
            "commands": {number: started.result() for number, started in self._background.items()},
        }


def main() -> None:
    """Standard error gets the commands' messages, and the daemons' logs after a failure."""
    os.umask(0o022)
    before, after = (
        install(name, Path(sys.argv[i]), Path(sys.argv[i + 1]))
        for name, i in (("before", 1), ("after", 3))
    )
    steps = scenario.parse(sys.stdin.read())
    player = _Player(steps, before, after)
    run: Run = []
    try:
        for step in steps:
            run.append({"failure": None} | ({} if isinstance(step, Setting) else player.play(step)))
    except Failure as failure:
        run.append({"failure": str(failure)})
        print((TOP / "daemons.log").read_text(), file=sys.stderr)
    json.dump(run, sys.stdout)


if __name__ == "__main__":
    main()
