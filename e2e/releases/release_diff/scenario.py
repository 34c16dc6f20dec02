"""A scenario, and its text form, which --replay reads. Pure.

    [scheduler] backfill = "none"   a line of xce.toml; [] is the top of the file
    ann j1> xce submit -- job       ann runs this with bash; $j1 is the first number that it prints
    bob table> xce jobs             the output is a table
    bob pairs> scontrol show job    the output has KEY=VALUE pairs
    bob quiet> xce kill $j1         the output is for users, so only the exit code counts
    ann background> srun job        the next step does not wait for the command
    restart                         the daemons restart; the upgrade happens at the first of these
    restart daemons                 the same, but an upgrade leaves the clients as they are

Other output is compared as JSON if it is JSON, and otherwise as text.
"""

import re
from dataclasses import dataclass

USERS = {"root": 0, "ann": 61001, "bob": 61002}
TABLES = ("", "controller", "scheduler", "worker")
_SETTING = re.compile(rf"\[({'|'.join(TABLES)})\] (.+)")
_COMMAND = re.compile(
    rf"({'|'.join(USERS)})(?: (j\d+))?(?: (table|pairs|quiet))?( background)?> (.+)"
)


@dataclass(frozen=True)
class Setting:
    """A line of xce.toml."""

    table: str
    line: str

    def __str__(self) -> str:
        return f"[{self.table}] {self.line}"


@dataclass(frozen=True)
class Command:
    """A command line of one user."""

    user: str
    line: str
    variable: str = ""  # receives the job's ID
    view: str = ""
    background: bool = False

    def __str__(self) -> str:
        words = (self.user, self.variable, self.view, "background" * self.background)
        return f"{' '.join(filter(None, words))}> {self.line}"


@dataclass(frozen=True)
class Restart:
    """The point at which a run may change releases."""

    clients: bool

    def __str__(self) -> str:
        return "restart" if self.clients else "restart daemons"


Step = Setting | Command | Restart
Scenario = list[Step]


def parse_step(line: str) -> Step:
    """Raises ValueError if the line is not a step."""
    if line in ("restart", "restart daemons"):
        return Restart(clients=line == "restart")
    if match := _SETTING.fullmatch(line):
        return Setting(match[1], match[2])
    if match := _COMMAND.fullmatch(line):
        return Command(match[1], match[5], match[2] or "", match[3] or "", bool(match[4]))
    raise ValueError(f"invalid step: {line}")


def parse(text: str) -> Scenario:
    """Skips empty lines and comments. Raises ValueError for an invalid line."""
    lines = (line.strip() for line in text.splitlines())
    return [parse_step(line) for line in lines if line and not line.startswith("#")]


def text_of(scenario: Scenario) -> str:
    """The inverse of parse()."""
    return "".join(f"{step}\n" for step in scenario)


def settings_file(settings: list[Setting]) -> str:
    """Returns the text of xce.toml."""
    lines = []
    for table in TABLES:
        lines += [f"[{table}]"] if table else []
        lines += [setting.line for setting in settings if setting.table == table]
    return "".join(f"{line}\n" for line in lines)
