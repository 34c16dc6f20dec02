"""The provider's side of docs/reference/providers.md: the request, its deadline and the answer.

All providers must run on Python 3.9.
"""

from __future__ import annotations

import abc
import dataclasses
import difflib
import json
import re
import shlex
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from typing import Any, ClassVar, Literal

# Time kept for printing the answer before the scheduler kills the program.
ANSWER_MARGIN_S = 0.5
MAX_ERROR_CHARS = 400
# A start with less time than this would probably end in an unknown state.
LEAST_START_S = 1.0
NOT_TRIED = "not tried: the deadline of the call has passed"

State = Literal["running", "stopping", "stopped", "failed", "unknown"]


class Refusal(Exception):
    """A step was not taken, and had no effect. The message says why."""


class NoAnswer(Exception):
    """A step was begun, and may have had its effect. The message says what happened."""


@dataclasses.dataclass(frozen=True)
class Instance:
    """An instance of the request."""

    key: str
    host: str
    id: str = ""
    job: int = 0
    credential: str = dataclasses.field(default="", repr=False)
    joined: bool = True


@dataclasses.dataclass(frozen=True)
class Report:
    """An instance of the answer."""

    key: str
    state: State
    id: str = ""
    host: str = ""
    error: str = ""
    retry: bool = False


class Settings:
    """The pool's settings. Every method raises Refusal for an invalid value."""

    def __init__(self, values: Mapping[str, str], known: Sequence[str]) -> None:
        for name in sorted(values.keys() - set(known)):
            similar = difflib.get_close_matches(name, known, n=1)
            hint = f"did you mean '{similar[0]}'?" if similar else f"known: {', '.join(known)}"
            raise Refusal(f"unknown setting '{name}'; {hint}")
        self._values = values

    def text(self, name: str, default: str | None = None) -> str:
        """Returns a value. Without a default, the setting is required."""
        value = self._values.get(name) or default
        if value is None:
            raise Refusal(f"the setting '{name}' is required")
        return value

    def matching(self, name: str, pattern: str, expected: str, default: str | None = None) -> str:
        """Returns a value that matches a regular expression, which `expected` describes."""
        value = self.text(name, default)
        if value != default and not re.fullmatch(pattern, value, re.ASCII):
            raise Refusal(f"the setting '{name}' must be {expected}, not '{value}'")
        return value

    def choice(self, name: str, *choices: str) -> str:
        """Returns one of the choices, by default the first."""
        return self.matching(name, "|".join(choices), " or ".join(choices), choices[0])

    def path(self, name: str, default: str | None = None) -> str:
        """Returns an absolute path."""
        return self.matching(name, "/.*", "an absolute path", default)

    def number(self, name: str, default: int, least: int, most: int) -> int:
        """Returns a whole number within bounds."""
        expected = f"a whole number from {least} to {most}"
        value = int(self.matching(name, r"\d{1,9}", expected, str(default)))
        if not least <= value <= most:
            raise Refusal(f"the setting '{name}' must be {expected}, not '{value}'")
        return value

    def words(self, name: str) -> list[str]:
        """Returns a value split into words, with the quoting rules of the shell."""
        try:
            return shlex.split(self.text(name, ""))
        except ValueError as error:
            raise Refusal(f"the setting '{name}' is invalid: {error}") from None


class Deadline:
    """The end of the time in which a call may have side effects."""

    def __init__(self, epoch_s: float) -> None:
        self._epoch_s = epoch_s - ANSWER_MARGIN_S
        self._monotonic_s = time.monotonic() + self._epoch_s - time.time()

    def left_s(self) -> float:
        """Returns the time left. Neither a clock that is set back nor a suspend extends it."""
        return min(self._monotonic_s - time.monotonic(), self._epoch_s - time.time())

    def check(self) -> float:
        """Returns the time left, or raises Refusal. Call it before each side effect."""
        left_s = self.left_s()
        if left_s <= 0:
            raise Refusal(NOT_TRIED)
        return left_s

    def check_room(self, setting: str, wait_s: int, work_s: int) -> None:
        """Raises Refusal unless a setting's wait and the work around it fit into the call."""
        left_s = self.check()
        if wait_s + work_s > left_s:
            raise Refusal(
                f"{setting} is {wait_s} s, but a call has only {left_s:.0f} s; "
                f"raise the pool's provider timeout to {wait_s + work_s + 5} s or more"
            )

    def run(
        self,
        command: Sequence[str],
        stdin: str = "",
        env: Mapping[str, str] | None = None,
    ) -> str:
        """Runs a command and returns its output.

        Raises Refusal if it was not started, and NoAnswer if it failed or was killed at the
        deadline.
        """
        try:
            done = subprocess.run(
                command,
                input=stdin,
                env=env,
                timeout=self.check(),
                capture_output=True,
                encoding="utf-8",
                errors="replace",
            )
        except OSError as error:
            raise Refusal(f"cannot run {command[0]}: {error.strerror}") from None
        except subprocess.TimeoutExpired:
            raise NoAnswer(f"{command[0]} did not finish before the deadline") from None
        if done.returncode != 0:
            raise NoAnswer(failure_of(command[0], done.returncode, done.stderr))
        return done.stdout


def failure_of(program: str, code: int, output: str) -> str:
    """Describes a program's failure, with the end of its output."""
    how = f"exited with code {code}" if code > 0 else f"was killed by signal {-code}"
    tail = " ".join(output.split())[-MAX_ERROR_CHARS // 2 :]
    return f"{program} {how}: {tail}" if tail else f"{program} {how}"


def read_text(setting: str, path: str) -> str:
    """Returns the text of the file that a setting names, or raises Refusal."""
    try:
        with open(path, encoding="utf-8") as file:
            return file.read()
    except (OSError, UnicodeError) as error:
        raise Refusal(f"cannot read {setting}: {error}") from None


class Provider(abc.ABC):
    """One call of a provider.

    A subclass checks its settings in its constructor, which must have no side effect. `start` may
    raise Refusal only while it has started nothing. Any other exception leaves all states unknown.
    """

    # The name and description of each setting. The manual's tables are generated from these.
    SETTINGS: ClassVar[Mapping[str, str]] = {}

    def __init__(self, request: Mapping[str, Any]) -> None:
        self.pool: str = request["pool"]
        self.key_prefix: str = request["key_prefix"]
        self.shape: Mapping[str, Any] = request["shape"]
        self.failures: int = request.get("failures", 0)
        self.deadline = Deadline(request["deadline"])
        self.settings = Settings(request["settings"], list(self.SETTINGS))

    @abc.abstractmethod
    def start(self, instances: Sequence[Instance]) -> Sequence[Report]:
        """Starts the instances."""

    @abc.abstractmethod
    def stop(self, instances: Sequence[Instance]) -> Sequence[Report]:
        """Stops the instances."""

    @abc.abstractmethod
    def list_all(self, instances: Sequence[Instance]) -> Sequence[Report]:
        """Reports all instances of the pool. The argument has those on record."""


class SequentialProvider(Provider):
    """Starts one instance after the other, and tries no more after the first that fails."""

    @abc.abstractmethod
    def start_one(self, instance: Instance) -> str:
        """Starts an instance and returns its ID. Raises Refusal or NoAnswer."""

    def start(self, instances: Sequence[Instance]) -> Sequence[Report]:
        reports: list[Report] = []
        longest_s = 0.0
        for instance in instances:
            if reports and self.deadline.left_s() < LEAST_START_S + longest_s:
                break
            began_s = time.monotonic()
            try:
                reports.append(Report(instance.key, "running", id=self.start_one(instance)))
            except (Refusal, NoAnswer) as error:
                cause = str(error)
                is_late = self.deadline.left_s() <= LEAST_START_S
                if isinstance(error, Refusal):
                    reports.append(Report(instance.key, "failed", error=cause, retry=is_late))
                else:
                    reports.append(Report(instance.key, "unknown", error=cause))
                rest = instances[len(reports) :]
                return reports + _not_tried(rest, f"not tried after: {cause}", retry=is_late)
            longest_s = max(longest_s, time.monotonic() - began_s)
        return reports + _not_tried(instances[len(reports) :], NOT_TRIED, retry=True)


def _not_tried(instances: Sequence[Instance], error: str, retry: bool) -> list[Report]:
    return [Report(instance.key, "failed", error=error, retry=retry) for instance in instances]


def _answer(kind: type[Provider], verb: str, request: Mapping[str, Any]) -> dict[str, Any]:
    names = {field.name for field in dataclasses.fields(Instance)}
    instances = [Instance(**{n: i[n] for n in names & i.keys()}) for i in request["instances"]]
    try:
        provider = kind(request)
        calls = {"start": provider.start, "stop": provider.stop, "list": provider.list_all}
        reports = calls[verb](instances)
    except (Refusal, NoAnswer) as error:
        if verb != "start" or isinstance(error, NoAnswer):
            return {"error": str(error)[:MAX_ERROR_CHARS]}
        reports = [Report(instance.key, "failed", error=str(error)) for instance in instances]
    return {
        "instances": [
            {
                name: value if value is True else value[:MAX_ERROR_CHARS]
                for name, value in vars(report).items()
                if value
            }
            for report in reports
        ]
    }


def serve(kind: type[Provider]) -> None:
    """Answers the call that the program's argument and standard input describe."""
    if sys.argv[1:] not in (["start"], ["stop"], ["list"]):
        print(f"usage: {sys.argv[0]} start|stop|list <REQUEST.json", file=sys.stderr)
        sys.exit(2)
    print(json.dumps(_answer(kind, sys.argv[1], json.load(sys.stdin))))
