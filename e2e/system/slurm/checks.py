"""Assertions about the output of commands, for the tests that run in a site."""

import pathlib
import re

import cases

AS_NOBODY = "setpriv --reuid nobody --regid nogroup --clear-groups"


def expect(folder: pathlib.Path, command: str, output: str, code: int = 0) -> None:
    """The command prints exactly this, apart from surrounding blanks."""
    said = cases.sh(command, folder, code=code).strip()
    if said != output:
        raise cases.Failed(f"`{command}` printed {said!r}, not {output!r}")


def expect_match(folder: pathlib.Path, command: str, pattern: str, code: int = 0) -> None:
    said = cases.sh(command, folder, code=code)
    if not re.search(pattern, said, re.M):
        raise cases.Failed(f"`{command}` printed {said!r}, which does not match {pattern!r}")


def eventually(folder: pathlib.Path, command: str, output: str) -> None:
    """Repeats the command until it prints this."""
    try:
        cases.wait_for(command, lambda: cases.sh(f"{command} || true", folder).strip() == output)
    except cases.Failed:
        expect(folder, command, output)


def submit(folder: pathlib.Path, arguments: str) -> str:
    """Returns the job's ID."""
    return str(cases.sh(f"sbatch --parsable {arguments} 2>/dev/null", folder)).strip()


def await_state(folder: pathlib.Path, job: str, state: str) -> None:
    eventually(folder, f"squeue -h -t all -j {job} -o %T", state)
