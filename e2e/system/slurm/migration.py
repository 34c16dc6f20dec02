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


ALL = [
    a_script_may_come_from_another_users_pipe,
]

if __name__ == "__main__":
    sys.exit(cases.run([(case.__name__, case) for case in ALL]))
