#!/usr/bin/env python3
"""Habits of a site that comes from Slurm: portals, long lists, and names in capitals."""

import pathlib
import sys

import cases
from checks import eventually, expect, expect_match, submit

NOBODY = "setpriv --reuid 65534 --regid 65534 --clear-groups"


def a_script_may_come_from_another_users_pipe(folder: pathlib.Path) -> None:
    folder.chmod(0o777)
    cases.sh("sacctmgr -iQ add user nobody account=lab", folder)
    script = r"printf '#!/bin/sh\ntrue\n'"
    expect_match(folder, f"{script} | {NOBODY} sbatch -H", "^Submitted batch job")
    cases.sh("scancel -u nobody", folder)


def a_list_of_tasks_costs_few_requests(folder: pathlib.Path) -> None:
    folder.chmod(0o777)
    array = cases.sh(f"{NOBODY} sbatch --parsable -H -a 0-399 --wrap true", folder).strip()
    tasks = [f"{array}_{index}" for index in range(300)]
    cases.sh("xce limits set --user nobody requests=50", folder)
    expect(folder, f"{NOBODY} squeue -h -r -j {','.join(tasks)} | wc -l", "300")
    cases.sh(f"{NOBODY} sbatch -H -d afterok:{':'.join(tasks)} --wrap true", folder)
    cases.sh(f"{NOBODY} scancel {' '.join(tasks)}", folder)
    expect(folder, f"squeue -h -j {array} -o %K", "300-399")


ALL = [
    a_script_may_come_from_another_users_pipe,
    a_list_of_tasks_costs_few_requests,
]

if __name__ == "__main__":
    sys.exit(cases.run([(case.__name__, case) for case in ALL]))
