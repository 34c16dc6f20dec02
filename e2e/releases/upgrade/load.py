"""Submits jobs continuously. Each job appends its own lines to the file "ledger"."""

import itertools
import os
import threading
from collections.abc import Callable
from dataclasses import dataclass, replace

from cluster import Cluster
from failure import Failure, wait_until
from plan import WORKERS

_PAUSE_S = 0.7  # between the submissions of one client
_ARRAY_TASKS = 3
_STOP_LINE = "stop"  # in the ledger, where the long jobs may end


@dataclass(frozen=True)
class Job:
    """An acknowledged job or array task."""

    id: str  # as sacct prints it: 7, or 7_2
    lines: tuple[str, ...]  # what it must write to the ledger
    after: tuple[str, ...] = ()  # lines that must come before its own


def _note(line: str) -> str:
    return f"echo {line} >>ledger"


def _same_job(name: str, submit: Callable[[], object]) -> list[Job]:
    first, second = submit(), submit()
    if first != second:
        raise Failure(f"the key {name} created two jobs: {first} and {second}")
    return [Job(str(first), (name,))]


class Load:
    """One thread per kind of client, and long jobs that run from start() until stop()."""

    def __init__(self, cluster: Cluster) -> None:
        self.jobs: list[Job] = []
        self.failures: list[str] = []
        self._cluster = cluster
        self._stopping = threading.Event()
        clients = {"xce": self._xce, "rest": self._rest, "steps": self._steps, "array": self._array}
        self._rounds = dict.fromkeys(clients, 0)
        self._threads = [
            threading.Thread(target=self._repeat, args=client, daemon=True)
            for client in clients.items()
        ]

    def start(self) -> list[Job]:
        """Returns the long jobs and tasks, once they run. They are not among `jobs`."""
        # A stored singleton array whose tasks ran one at a time must continue to do so.
        long_jobs = [
            self._start_wide_job(),
            *self._start_array("limited", 2, "--array-limit=2"),
            *self._start_array("serial", 1, "--singleton"),
        ]
        for thread in self._threads:
            thread.start()
        return long_jobs

    def _start_array(self, name: str, running: int, option: str) -> list[Job]:
        """The first `running` tasks run until stop(). The last waits for their end."""
        begin, end = (_note(f"{name}.{at}.$XCE_ARRAY_INDEX") for at in ("begin", "end"))
        submit = ("xce", "submit", "--quiet", "-o", os.devnull, "--name", name, option)
        script = f"{begin}; until [ -e stop ]; do sleep 1; done; {end}"
        array = self._cluster.run(*submit, f"--array=0-{running}", "--", "sh", "-c", script)
        tasks = [
            Job(f"{array}_{i}", (f"{name}.begin.{i}", f"{name}.end.{i}"))
            for i in range(running + 1)
        ]
        first = {task.lines[0] for task in tasks[:-1]}
        wait_until(f"the array {name} runs", lambda: first <= set(self.ledger()))
        return [*tasks[:-1], replace(tasks[-1], after=(_STOP_LINE,))]

    def _start_wide_job(self) -> Job:
        """It runs a step on every host."""
        task = f"{_note('long.begin.$SLURM_PROCID')}; until [ -e stop ]; do sleep 1; done"
        script = f"srun sh -c '{task}' && srun sh -c '{_note('long.end.$SLURM_PROCID')}'"
        number = self._sbatch(script, f"--nodes={len(WORKERS)}", "--output=long.out")
        begin, end = ([f"long.{at}.{i}" for i in range(len(WORKERS))] for at in ("begin", "end"))
        wait_until("the long job runs", lambda: set(begin) <= set(self.ledger()))
        return Job(number, (*begin, *end))

    def advance(self, rounds: int = 1) -> None:
        """Waits until each client has submitted new jobs, and those jobs have ended."""
        # The round in progress began before this call, so it does not count.
        goals = {name: done + 1 + rounds for name, done in self._rounds.items()}
        wait_until("the clients submit", lambda: all(self._rounds[n] >= goals[n] for n in goals))
        submitted = {job.id.partition("_")[0] for job in list(self.jobs)}
        wait_until("the submitted jobs end", lambda: not submitted & self.unfinished())

    def stop(self) -> None:
        """Stops submitting, and lets the long jobs finish."""
        self._stopping.set()
        for thread in self._threads:
            if thread.is_alive():
                thread.join()
        if not (stop := self._cluster.folder / "stop").exists():
            with (self._cluster.folder / "ledger").open("a") as ledger:
                print(_STOP_LINE, file=ledger)
            stop.touch()

    def unfinished(self) -> set[str]:
        """Returns the IDs of all jobs and arrays that have not ended."""
        rows = self._cluster.run("squeue", "--noheader", "--format=%i").split()
        return {row.partition("_")[0] for row in rows}

    def ledger(self) -> list[str]:
        """Returns the lines that jobs have written so far."""
        path = self._cluster.folder / "ledger"
        return path.read_text().split() if path.exists() else []

    def _repeat(self, kind: str, submit: Callable[[str], list[Job]]) -> None:
        for number in itertools.count():
            try:
                self.jobs.extend(submit(f"{kind}{number}"))
            except Failure as failure:
                self.failures.append(str(failure))
            self._rounds[kind] += 1
            if self._stopping.wait(_PAUSE_S):
                return

    def _sbatch(self, script: str, *options: str) -> str:
        return self._cluster.run("sbatch", "--parsable", *options, "--wrap", script)

    def _xce(self, name: str) -> list[Job]:
        submit = ("xce", "submit", "--quiet", "-o", os.devnull, "--submit-key", name, "--")
        return _same_job(name, lambda: self._cluster.run(*submit, "sh", "-c", _note(name)))

    def _rest(self, name: str) -> list[Job]:
        body = {
            "command": ["sh", "-c", _note(name)],
            "work_dir": str(self._cluster.folder),
            "stdout_path": os.devnull,
        }
        return _same_job(name, lambda: self._cluster.rest("jobs", body, name)["id"])

    def _steps(self, name: str) -> list[Job]:
        script = f"srun --mem=1000M sh -c '{_note(f'{name}.$SLURM_PROCID')}'"
        number = self._sbatch(script, "--nodes=2", "--mem=1000M", "--output=steps-%j.out")
        return [Job(number, (f"{name}.0", f"{name}.1"))]

    def _array(self, name: str) -> list[Job]:
        quiet = f"--output={os.devnull}"
        script = _note(f"{name}.$SLURM_ARRAY_TASK_ID")
        array = self._sbatch(script, quiet, f"--array=0-{_ARRAY_TASKS - 1}%2")
        lines = tuple(f"{name}.{i}" for i in range(_ARRAY_TASKS))
        self.jobs.extend([Job(f"{array}_{i}", (line,)) for i, line in enumerate(lines)])
        dependent = self._sbatch(_note(name), quiet, f"--dependency=afterok:{array}")
        return [Job(dependent, (name,), after=lines)]
