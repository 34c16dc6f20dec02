"""Follows the deployment page on one machine, which is both the first controller and a worker."""

import re
import shlex
from pathlib import Path

from artifacts import ROOT
from machine import CheckError, Machine

PAGE = ROOT / "docs/admin/deploy.md"
PROMPT = re.compile(r"(?:(\w+)@)?(\w+)[#$] (.+)")
INSTALL_TIMEOUT_S = 1200


def as_user(user: str, command: str) -> str:
    """Returns a shell command that runs `command` as `user`, outside any login session."""
    if user == "root":
        return command
    switch = f"setpriv --reuid {user} --regid {user} --init-groups --reset-env"
    return f"(cd /home/{user} && {switch} bash -c {shlex.quote(command)})"


def page_commands() -> list[tuple[str, str]]:
    """Returns the page's commands as (user, command), adapted to a single machine."""
    commands = []
    for line in PAGE.read_text().splitlines():
        if not (match := PROMPT.fullmatch(line.strip())):
            continue
        user, host, command = match.groups()
        if user is None and host not in {"ctl1", "node1"}:
            continue
        if command.startswith("scp "):
            if not command.endswith(" node1:"):
                continue
            command = f"cp {command.split()[1]} ."
        command = command.replace("ctl1,ctl2,ctl3", "ctl1").replace("node1", "ctl1")
        command = command.replace("apt install", "apt install --yes")
        commands.append((user or "root", command))
    if not any(command.startswith("xce join") for _, command in commands):
        raise CheckError(f"found no 'xce join' command in {PAGE}")
    return commands


def deploy(machine: Machine, packages: Path, login_file: str = "login.xce") -> None:
    """Installs `packages` on a fresh machine and sets up a cluster."""
    machine.erase()
    machine.power_on()
    machine.copy_in(packages.glob("*.deb"), "/root")
    for user, written in page_commands():
        command = written.replace("login.xce", login_file)
        print(f"  {user}: {command}", flush=True)
        code, output = machine.attempt(as_user(user, command), INSTALL_TIMEOUT_S)
        if code != 0:
            raise CheckError(f"exit code {code} from: {command}\n{output}")
