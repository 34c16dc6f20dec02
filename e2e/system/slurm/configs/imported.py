"""Imports a slurm.conf into a new cluster on loopback, and reads the result."""

import dataclasses
import json
import pathlib
import re
import subprocess
import sys
import tempfile
from typing import Any

sys.path.append(str(pathlib.Path(__file__).resolve().parents[4] / "e2e/framework"))
from launcher import Launcher
from waiting import Waiter

wait_until = Waiter(60, TimeoutError)
HOSTS = {"n[1-2]": ("n1", "n2"), "n3": ("n3",)}  # by the node lines of generate.py


@dataclasses.dataclass
class Imported:
    rows: list[dict[str, Any]]  # of the import's report
    settings: str
    shown: dict[str, str]  # by scontrol: config, partitions and nodes


def accept_options(rows: list[dict[str, Any]]) -> list[str]:
    """The options without which the import refuses to apply a file with these rows."""
    return sorted({"--accept=" + row["slurm"].split("=")[0] for row in rows if row["harmful"]})


def start_advised_workers(launcher: Launcher, rows: list[dict[str, Any]]) -> None:
    for row in rows:
        advice = re.match(r"on each host, run: xcecd([^;]*);", row["xce"])
        for host in HOSTS[row["slurm"].split()[0].removeprefix("NodeName=")] if advice else ():
            flags = ["--cgroup=none", "--jobs-as-root"]
            launcher.start_worker(host, *flags, *(advice[1].split() if advice else ()))


def import_into_cluster(
    built: pathlib.Path, files: dict[str, str], with_hosts: bool = False
) -> Imported:
    """Needs root."""
    with tempfile.TemporaryDirectory() as folder:
        for name, text in files.items():
            pathlib.Path(folder, name).write_text(text)
        launcher = Launcher(pathlib.Path(folder), built, {"HOME": folder})

        def run(program: str, command: str) -> str:
            env = {**launcher.env, "XCE_MASTERS": launcher.masters}
            words = [str(built / program), *command.split()]
            done = subprocess.run(
                words, cwd=folder, env=env, capture_output=True, text=True, check=False
            )
            if done.returncode != 0:
                raise RuntimeError(f"{command} failed for\n{files['slurm.conf']}{done.stderr}")
            return done.stdout

        try:
            launcher.start_controller("c1")
            command = "import slurm.conf --slurm-release 24.11 --json"
            rows = json.loads(run("cli/xce", command))["import"]
            run("cli/xce", " ".join([command, "--apply", *accept_options(rows)]))
            settings = run("cli/xce", "config export")
            if not with_hosts:
                return Imported(rows, settings, {})
            start_advised_workers(launcher, rows)
            count = sum(map(len, HOSTS.values()))
            wait_until("the hosts", lambda: run("cli/xce", "hosts --json").count('"UP"') == count)
            shown = {
                what: run("slurm/xce-slurm", f"scontrol --oneliner show {what}")
                for what in ("config", "partitions", "nodes")
            }
            return Imported(rows, settings, shown)
        finally:
            launcher.close()
