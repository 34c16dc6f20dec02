#!/usr/bin/env python3
"""Imports a real Slurm's configuration into a site, and compares who may submit what on both.

usage: import_rights.py            in a site: compares XCE with the files in rights/
       import_rights.py --record   under diff/real_slurm.sh: rewrites them
"""

import itertools
import pathlib
import shutil
import subprocess
import sys
import tempfile

import cases

DATA = pathlib.Path(__file__).absolute().parent / "rights"
USERS = {name: 61001 + i for i, name in enumerate(("ann", "bob", "cyd", "dan", "eve", "zed"))}
ACCOUNTS = ("", "-A guests", "-A optics")
QOS = ("", "-q high", "-q debug")
PARTITIONS = ("-p open", "-p physics", "-p noguests", "-p urgent", "-p staff")
SIZES = ("-t 61", "-t 121", "-c 3", "-c 9", "-c 13", "-N 2")


def requests() -> list[tuple[str, str]]:
    options = [*itertools.product(ACCOUNTS, QOS, PARTITIONS)]
    options += [("", qos, f"-p open {size}") for qos in QOS for size in SIZES]
    options += [("-A guests", "", "-p open -t 61"), ("", "", "-p staff -c 3")]
    return [(user, " ".join(" ".join(parts).split())) for user in USERS for parts in options]


def add_users() -> None:
    """Every site has its own copy of /etc."""
    cases.sh("mountpoint -q /etc", "/")
    passwd = "".join(f"{name}:x:{uid}:{uid}::/:/bin/sh\n" for name, uid in USERS.items())
    for name, more in (("passwd", passwd), ("group", "staff9:x:61000:ann,cyd\n")):
        with pathlib.Path("/etc", name).open("a", encoding="utf-8") as file:
            file.write(more)


def answers(folder: pathlib.Path, sbatch: str = "sbatch") -> list[str]:
    """For each request, the account, QOS and time limit of its job, or that it was refused."""
    asked = requests()
    for number, (user, options) in enumerate(asked):
        command = [
            sbatch,
            "-H",
            "-J",
            f"r{number}",
            "-o",
            "/dev/null",
            *options.split(),
            "--wrap",
            "true",
        ]
        subprocess.run(
            command, cwd="/", user=USERS[user], group=USERS[user], capture_output=True, check=False
        )
    jobs = dict(
        line.split(maxsplit=1)
        for line in cases.sh("squeue -h -o '%j %a %q %l'", folder).splitlines()
    )
    return [
        f"{user} {options}: {jobs.get(f'r{number}', 'refused')}"
        for number, (user, options) in enumerate(asked)
    ]


def record(folder: pathlib.Path) -> None:
    add_users()
    with open("/etc/slurm/slurm.conf", "a") as conf:
        conf.write(f"Include {DATA}/partitions.conf\n")
    for line in (DATA / "setup.txt").read_text().splitlines():
        cases.sh(f"sacctmgr -i {line}", folder)
    cases.sh("scontrol shutdown slurmctld", folder)
    cases.wait_for("the shutdown", lambda: "DOWN" in cases.sh("scontrol ping || true", folder))
    cases.sh("slurmctld", folder)
    cases.wait_for("the restart", lambda: "UP" in cases.sh("scontrol ping || true", folder))
    cluster = cases.sh("sacctmgr -nP show cluster format=cluster", folder).strip()
    cases.sh(f"sacctmgr dump {cluster} file=dump; grep -v '^#' dump > {DATA}/accounts.txt", folder)
    cases.sh(f"sacctmgr -P show qos > {DATA}/qos.txt", folder)
    (DATA / "answers.txt").write_text("\n".join(answers(folder)) + "\n")


def compare(folder: pathlib.Path) -> None:
    add_users()
    (folder / "slurm.conf").write_text(f"Include {DATA}/partitions.conf\n")
    cases.sh(
        f"xce import slurm.conf --accounts {DATA}/accounts.txt --qos {DATA}/qos.txt --apply", folder
    )
    recorded = (DATA / "answers.txt").read_text().splitlines()
    with tempfile.TemporaryDirectory(
        dir="/tmp"
    ) as public:  # other users cannot reach the build's folder
        pathlib.Path(public).chmod(0o755)
        found = answers(folder, shutil.copy(cases.sh("command -v sbatch", folder).strip(), public))
    wrong = [f"Slurm: {a}\nXCE:   {b}" for a, b in zip(recorded, found, strict=True) if a != b]
    if wrong:
        raise cases.Failed(
            f"{len(wrong)} of {len(recorded)} answers differ:\n" + "\n".join(wrong[:30])
        )


if __name__ == "__main__":
    case = record if "--record" in sys.argv else compare
    sys.exit(cases.run([(case.__name__, case)]))
