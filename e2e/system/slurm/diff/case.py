"""A test case of the differential tester: a submission and the steps that run in its job."""

import dataclasses
import json
import shlex
from collections.abc import Iterator
from typing import Any

# One option as the words that were typed: ("-N", "2") or ("--nodes=2",).
Option = tuple[str, ...]
Options = tuple[Option, ...]


@dataclasses.dataclass(frozen=True)
class Case:
    """In the options of a step, $FIRST and $LAST are the first and last host of the job."""

    tool: str  # sbatch, salloc or srun
    options: Options = ()
    directives: tuple[str, ...] = ()  # lines at the top of the batch script
    steps: tuple[Options, ...] = ()  # srun commands inside the job
    setup: tuple[str, ...] = ()  # shell commands before the submission
    exit_code: int = 0  # of the job's script
    hooks: bool = False  # the hosts have a prolog and an epilog

    def to_json(self) -> str:
        fields = {name: value for name, value in dataclasses.asdict(self).items() if value}
        return json.dumps(fields, separators=(",", ":"))

    @staticmethod
    def from_json(text: str) -> "Case":
        fields = json.loads(text)
        return Case(**{name: _frozen(value) for name, value in fields.items()})

    def __str__(self) -> str:
        """The case as a short shell command."""
        body = [*self.directives, *(f"srun {words(step)}".strip() for step in self.steps)]
        if self.exit_code:
            body.append(f"exit {self.exit_code}")
        command = f"{self.tool} {words(self.options)}".strip()
        text = "; ".join([*self.setup, command + (f" {{ {'; '.join(body)} }}" if body else "")])
        return text + " # with a prolog and an epilog" * self.hooks

    def smaller(self) -> Iterator["Case"]:
        """The cases that have one part less, for shrinking."""
        for name in ("steps", "setup", "directives", "options"):
            parts = getattr(self, name)
            for i in range(len(parts)):
                yield dataclasses.replace(self, **{name: parts[:i] + parts[i + 1 :]})
        for i, step in enumerate(self.steps):
            for k in range(len(step)):
                shorter = step[:k] + step[k + 1 :]
                yield dataclasses.replace(
                    self, steps=(*self.steps[:i], shorter, *self.steps[i + 1 :])
                )
        if self.exit_code:
            yield dataclasses.replace(self, exit_code=0)


def words(options: Options) -> str:
    """Quotes options for the shell. Variables in them are still expanded."""
    return " ".join(
        f'"{word}"' if "$" in word else shlex.quote(word) for one in options for word in one
    )


def _frozen(value: Any) -> Any:
    return tuple(_frozen(item) for item in value) if isinstance(value, list) else value
