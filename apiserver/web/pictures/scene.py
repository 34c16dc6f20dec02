"""A cluster on loopback with racks, GPUs, accounts and jobs in every state, for screenshots."""

from __future__ import annotations

import os
import secrets
import shlex
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).absolute().parents[3] / "e2e/framework"))
from launcher import API_SERVER, Launcher
from waiting import Waiter

wait_until = Waiter(120)

# The rack and the GPUs of each host. The GPUs are only declared.
HOSTS = {
    "gpu1": ("rack1", "gpu:h100:4"),
    "gpu2": ("rack1", "gpu:h100:4"),
    "gpu3": ("rack1", "gpu:l40s:4"),
    "node1": ("rack2", "gpu:0"),
    "node2": ("rack2", "gpu:0"),
    "node3": ("rack2", "gpu:0"),
    "node4": ("rack3", "gpu:0"),
    "node5": ("rack3", "gpu:0"),
    "node6": ("rack3", "gpu:0"),
}
SETUP = """
queue add gpu --hosts gpu[1-3] --max-time 8h
queue add cpu --hosts node[1-6] --max-time 1d --default
queue remove default
account add genomics --max-cpus 96 --guaranteed-cpus 64 --budget cpu=500
account add genomics --user ann
account add vision --guaranteed-gpus 4 --max-gpus 12
account add vision --user bob,chen
account add fluids --shares 2
account add fluids --user dana
license add ansys --total 4
reservation create course --hosts node[4-5] --start +17m --duration 2h --users ann
reservation create power --all-hosts --maintenance --start +30h --duration 8h
drain node6 --reason 'replacing a fan'
"""
SAMPLES = [f"{organ}_{n}" for organ in ("liver", "lung", "kidney", "heart") for n in range(1, 7)]
# Each script takes the number of seconds for which it runs.
SCRIPTS = {
    "work.sh": 'for step in 1 2 3 4; do echo "step $step of 4"; sleep $(($1 / 4)); done',
    "fail.sh": 'sleep "$1"; echo "error: the mesh has 12 inverted cells" >&2; exit 2',
    "align.sh": """echo "aligning $XCE_ROW_SAMPLE"
sleep $(($1 + ${#XCE_ROW_SAMPLE} * ${XCE_ROW_SAMPLE#*_} * 2))
case $XCE_ROW_SAMPLE in liver_2 | lung_1) echo "truncated input" >&2; exit 1 ;; esac""",
}
# The minute of the submission, the user, and the arguments of `xce submit`.
JOBS = (
    (0, "bob", "-n train-resnet -q gpu -G h100:4 -c 16 -m 128G -t 22m work.sh 1300"),
    (0, "chen", "-n tune -q gpu -G h100:2 -c 8 -t 6m work.sh 200"),
    (0, "dana", "-n mesh -c 32 -t 10m fail.sh 100"),
    (0, "ann", "-n align --sheet samples.csv --array-limit 4 -c 16 -m 32G -t 5m align.sh 120"),
    (0, "ann", "-n qc-report -t 5m work.sh 20"),
    (2, "chen", "-n notebook -q gpu -G l40s:1 -c 4 -t 1h work.sh 3500"),
    (2, "dana", "-n cfd-wing -N 2 -c 32 --license ansys:2 -t 20m work.sh 1100"),
    (4, "chen", "-n finetune -q gpu -G h100:3 -c 12 -t 25m work.sh 1400"),
    (5, "bob", "-n train-large -q gpu -N 2 -G h100:4 -c 32 -t 2h work.sh 7000"),
    (5, "ann", "-n assemble -c 32 -m 200G -t 45m work.sh 2600"),
    (6, "dana", "-n cfd-rotor -N 2 -c 32 -t 1h work.sh 3500"),
)


class Scene:
    """The daemons run in `folder`, and come from `built`, which is laid out like bazel-bin."""

    def __init__(self, folder: Path, built: Path) -> None:
        self.folder = folder
        self.work = folder / "work"
        env = {"PATH": "/usr/bin:/bin", "HOME": str(self.work), "TZ": "UTC"}
        self.launcher = Launcher(folder, built, env, controllers=3)
        self.url = f"http://{self.launcher.address('api')}/"
        self.ids: dict[str, str] = {}  # of the jobs, by name

    def start(self) -> None:
        """Starts the daemons, and configures the cluster."""
        self._write_files()
        launcher = self.launcher
        launcher.use_tls()
        for name in launcher.controllers:
            launcher.start_controller(name)
        launcher.start_scheduler("head1")
        for name, (rack, gres) in HOSTS.items():
            size = ["--cpus=32", "--memory-mb=262144", f"--gres={gres}", f"--location={rack}"]
            user = ["--jobs-as=nobody"] if os.getuid() == 0 else []
            launcher.start_worker(name, *size, *user, "--cgroup=none", "--kernel-log", "")
        tls = launcher.tls_flags("apiserver", "api")
        launcher.start_api_server("api", "--name=api", f"--auth-key={self.folder}/token.key", *tls)
        wait_until("the hosts are up", lambda: self.xce("root", "hosts").count(" UP") == len(HOSTS))
        for line in SETUP.strip().splitlines():
            self.xce("root", line)

    def _write_files(self) -> None:
        self.folder.chmod(0o755)
        self.work.mkdir()
        self.work.chmod(0o1777)
        (self.folder / "token.key").touch(0o600)
        (self.folder / "token.key").write_text(secrets.token_hex(32))
        for name, text in SCRIPTS.items():
            (self.work / name).write_text(f"#!/bin/sh\n{text}\n")
        rows = "".join(f"{name},reads/{name}.fastq.gz\n" for name in SAMPLES)
        (self.work / "samples.csv").write_text(f"sample,fastq\n{rows}")

    def _run(self, program: str, *words: str, **env: str) -> str:
        command = [str(self.launcher.programs / program), *words]
        env = {**self.launcher.env, "XCE_MASTERS": self.launcher.masters, **env}
        return subprocess.check_output(command, env=env, cwd=self.work, text=True).strip()

    def xce(self, user: str, line: str) -> str:
        """Runs `xce` with a user's certificate, and returns its output."""
        pki = self.folder / "pki"
        if not (pki / f"user-{user}.crt").exists():
            name = ["--role=user", f"--name={user}", *ids_of(user)]
            self._run("cli/xce", "pki", "issue", str(pki), *name)
        tls = {key.upper(): path for key, path in self.launcher.certify("user", user).items()}
        return self._run("cli/xce", *shlex.split(line), **{f"XCE_{k}": v for k, v in tls.items()})

    def token(self, user: str) -> str:
        """Returns a user's token for the dashboard."""
        owner = [f"--user={user}", "--role=user", *ids_of(user)]
        return self._run(API_SERVER, "token", f"--key={self.folder}/token.key", *owner)

    def submit(self, minute: int) -> None:
        """Submits the jobs of that minute."""
        for when, user, arguments in JOBS:
            if when == minute:
                self.ids[arguments.split()[1]] = self.xce(user, f"submit --quiet {arguments}")

    def stop(self) -> None:
        """Ends the jobs, which would outlive their workers, and then the daemons."""
        try:
            if self.ids:
                self.xce("root", "kill --all-users --state alive")
                wait_until("the jobs have ended", lambda: not self._alive())
        finally:
            self.launcher.close()

    def _alive(self) -> bool:
        return '"id"' in self.xce("root", "jobs --state alive --output json")


def ids_of(user: str) -> list[str]:
    """The users need not exist on this machine."""
    number = 0 if user == "root" else 7000 + sorted({job[1] for job in JOBS}).index(user)
    return [f"--uid={number}", f"--gid={number}"]
