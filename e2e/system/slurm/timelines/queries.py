"""Reads one timeline's state from its log, its processes and the Slurm commands on PATH."""

import pathlib
import subprocess
import time

import answer
from answer import Answer


class Queries:
    def __init__(self, folder: pathlib.Path) -> None:
        self._folder = folder
        self._name = folder.name
        pairs = (line.split("=") for line in (folder / "ids").read_text().split())
        self._jobs = {id_: name for name, id_ in pairs}

    def _run(self, command: str) -> str:
        done = subprocess.run(command.split(), capture_output=True, text=True, timeout=120)
        return done.stdout.replace(self._name, "T")

    def _table(self, command: str, fields: str) -> Answer:
        source, names = command.split()[0], fields.split()
        if source in ("squeue", "sinfo"):
            options = "-h -O " + ",".join(f"{name}:120|" for name in names)
        else:
            options = "-nP -o " + ",".join(names)
        return answer.from_table(source, names[1:], self._run(f"{command} {options}"), self._jobs)

    def brief(self) -> Answer:
        """The part that is cheap enough to poll."""
        log = (self._folder / "log").read_text().rpartition("\n")[0]
        found, pids = answer.from_log(log.replace(self._name, "T"))
        for process, pid in pids.items():
            try:
                state = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0]
            except OSError:
                continue
            if state != "Z":
                found[f"process state {process}"] = "stopped" if state == "T" else "runs"
        fields = "JobArrayID State Reason TimeLimit Name MinMemory"
        return found | self._table(f"squeue -r -A {self._name}", fields)

    def rest(self, brief: Answer) -> Answer:
        found = self._table(f"sinfo -N -p {self._name}", "NodeHost StateLong CPUsState Reason")
        found |= answer.from_scontrol(self._run("scontrol -o show job"), self._jobs)
        found |= self._table(f"sacct -D -j {','.join(self._jobs)}", "JobID State ExitCode")
        found |= self._table(f"sshare -U -A {self._name}", "Account User RawShares")
        # Slurm's sstat prints the raw IDs of array tasks, which differ by design.
        running = answer.jobs_in(brief, "RUNNING")
        if ids := [id_ for id_, name in self._jobs.items() if name in running]:
            found |= self._table(f"sstat -a -j {','.join(ids)}", "JobID NTasks")
        return found

    def usage(self) -> Answer:
        rows = self._run(f"sacct -DXnP -j {','.join(self._jobs)} -o AllocCPUS,CPUTimeRAW").split()
        attempts = [(int(cpus), int(used)) for cpus, used in (row.split("|") for row in rows)]
        start, end = (
            time.strftime("%FT%H:00", time.localtime(time.time() + shift_s))
            for shift_s in (-3600, 3600)
        )
        accounts = f"{self._name},{self._name}-parent"
        commands = {
            "sshare RawUsage": f"sshare -nP -a -A {accounts} -o Account,User,RawUsage",
            "sreport Used": "sreport -nP -t seconds cluster AccountUtilizationByUser "
            f"accounts={accounts} start={start} end={end} format=Account,Login,Used",
        }
        found = {}
        for kind, command in commands.items():
            used = dict(row.rsplit("|", 1) for row in self._run(command).split())
            for row in ("T-parent|", "T|", "T|root"):
                found[f"{kind} {row}"] = answer.usage_verdict(used.get(row, ""), attempts)
        return found
