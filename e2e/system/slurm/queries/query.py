"""A query, and what a cluster answered. No I/O."""

import dataclasses
import datetime
import json
import re
import shlex
from typing import Any, NamedTuple

# The scene's time zone is chosen so that it starts at this local time, in seconds after midnight.
START_S = 13 * 3600 + 22 * 60
SCENE_S = 480  # it must be over before the next minute that ends in 0
STAGES = ("setup", "submission", "steps", "ends")
# A query with this variable, "before" or "after", runs alone and outside the scene.
WHEN = "QUERY_WHEN"
SWEEP = "16"  # the ID of the scene's second array in Slurm, and in the queries
ALL = "*"  # as the only column, it stands for those that the header names


class Column(NamedTuple):
    field: str  # in lower case
    width: int = 0  # 0: as wide as its text, or as the dashes under the header
    suffix: str = ""


@dataclasses.dataclass(frozen=True)
class Query:
    """A command line, or ("GET", PATH) for REST, and how to split its output into values.

    In the words, "<-3d %m/%d>" stands for the date three days ago in that format.
    """

    words: tuple[str, ...]
    variables: tuple[tuple[str, str], ...] = ()
    form: str = "table"  # or "records" for KEY=VALUE, or "json"
    columns: tuple[Column, ...] = ()  # none: those that the header names
    prefix: str = ""  # before the first column
    header: bool = True
    sorted_by: tuple[str, ...] | None = None  # fields; None: the order of all rows is defined

    def __str__(self) -> str:
        settings = (f"{name}={shlex.quote(value)} " for name, value in self.variables)
        return "".join(settings) + shlex.join(self.words)

    def to_json(self) -> str:
        return json.dumps(dataclasses.astuple(self), separators=(",", ":"))

    @classmethod
    def from_json(cls, text: str) -> "Query":
        words, variables, form, columns, prefix, header, keys = json.loads(text)
        pairs = tuple((name, value) for name, value in variables)
        cells = tuple(Column(*column) for column in columns)
        order = None if keys is None else tuple(keys)
        return cls(tuple(words), pairs, form, cells, prefix, header, order)


class Facts(NamedTuple):
    """What differs between two runs of the scene."""

    start: int  # in seconds since the epoch
    today: str  # the local date, as 2027-01-20
    stages: list[int]  # when each stage of the scene was over, in seconds after the start
    arrays: dict[str, str]  # the ID of each task's array, by the task's own ID
    sweep: str = SWEEP  # that array's ID in this run


def as_typed(word: str, facts: Facts) -> str:
    """A word of a query as it is typed in that run."""

    def date(found: re.Match[str]) -> str:
        day = datetime.date.fromisoformat(facts.today) + datetime.timedelta(int(found[1]))
        return day.strftime(found[2])

    word = re.sub(rf"(?:^|(?<=[,=/])|(?<=^-[js])){SWEEP}(?=$|[,_.?&])", facts.sweep, word)
    return re.sub(r"<(-?\d+)d ([^>]*)>", date, word)


class Answer(NamedTuple):
    code: int  # the exit code or HTTP status
    out: str
    errors: str
    facts: Facts

    @classmethod
    def from_list(cls, values: list[Any]) -> "Answer":
        code, out, errors, facts = values
        return cls(code, out, errors, Facts(*facts))
