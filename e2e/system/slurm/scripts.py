#!/usr/bin/env python3
"""Submits the scripts of examples/slurm/ as they are, in a site. Their jobs must succeed and print what the scripts say.

usage: scripts.py [SCRIPT...]      default: all, some at once
"""

import pathlib
import re
import shutil
import sys

import cases

SCRIPTS = pathlib.Path("examples/slurm").absolute()
LIMIT_S = 300
# As a site's shells have it for modules: a function in the environment.
MODULE = {"BASH_FUNC_module%%": "() {  :\n}"}


def submit(script):
    def case(folder):
        path = SCRIPTS / f"{script}.sh"
        shutil.copy(path, folder)
        cases.sh(f"sbatch {script}.sh", folder, {"HOME": str(folder), **MODULE})
        cases.wait_for("the end of its jobs", lambda: cases.jobs_in(folder) == [], LIMIT_S)
        files = [*folder.glob("*.out"), *folder.glob("*.log")]
        printed = "".join(file.read_text(errors="replace") for file in files)
        ended = cases.wait_for("what became of them", lambda: cases.jobs_in(folder, "--states=all"))
        wrong = [state for _, state in ended if state != "COMPLETED"]
        promised = re.findall(r"^# Prints: (.*)$", path.read_text(), re.M)
        wrong += [f"`{line}` is missing" for line in promised if line not in printed]
        if wrong:
            raise cases.Failed(f"{', '.join(wrong)} in\n{printed[-3000:]}")

    return case


if __name__ == "__main__":
    names = sys.argv[1:] or sorted(script.stem for script in SCRIPTS.glob("*.sh"))
    sys.exit(cases.run([(name, submit(name)) for name in names], at_once=5))
