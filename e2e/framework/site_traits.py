"""What makes the second test site less friendly than the first, apart from TLS.

Slurm's tests use it in e2e/system/slurm/second_site.py, and the worker's in
e2e/system/worker/second_machine.py.
"""

from collections.abc import Iterable
from pathlib import Path

_CONTAINER_CAPABILITIES = (
    "audit_write,+chown,+dac_override,+fowner,+fsetid,+kill,+mknod,+net_bind_service,+net_raw,"
    "+setfcap,+setgid,+setpcap,+setuid,+sys_chroot"
)
# Runs a program with only a container's default capabilities.
AS_IN_A_CONTAINER = ("setpriv", f"--bounding-set=-all,+{_CONTAINER_CAPABILITIES}")
STAFF = {"olga": 2002, "cora": 2003}
# A script for an administrator.
ACCOUNTS_AND_ROLES = """
sacctmgr -iQ add account GEO101
sacctmgr -iQ add account lab parent=geo101
sacctmgr -iQ add user ann account=LAB
xce role add operator @hpc-ops
xce role add coordinator cora --account GEO101
xce cluster privacy jobs,usage,accounts
"""


def add_lines(path: str, lines: Iterable[str]) -> None:
    with Path(path).open("a", encoding="utf-8") as file:
        file.writelines(line + "\n" for line in lines)


def add_staff_and_students(students: list[str]) -> None:
    """Changes /etc, which must be a private copy. The group students gets 5,000 members."""
    others = [f"s{number:07}" for number in range(5000 - len(students))]
    add_lines("/etc/passwd", (f"{user}:x:{n}:{n}::/:/bin/bash" for user, n in STAFF.items()))
    add_lines("/etc/group", (f"{user}:x:{n}:" for user, n in STAFF.items()))
    add_lines(
        "/etc/group", ["hpc-ops:x:3000:olga", f"students:x:3001:{','.join(others + students)}"]
    )


def write_hook(path: Path, squeue: Path, log: Path) -> None:
    """Writes a prolog and epilog that adds a line to `log` unless squeue shows its job."""
    path.write_text(f"""#!/bin/sh
listed=$({squeue} -h -t all -j "$SLURM_JOB_ID" -o %u 2>&1)
case $listed in "$SLURM_JOB_USER"*) exit 0 ;; esac
echo "squeue in the $SLURM_SCRIPT_CONTEXT of job $SLURM_JOB_ID printed: $listed" >>{log}
""")
    path.chmod(0o755)
