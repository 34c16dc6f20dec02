"""Random format strings in Slurm's three spellings, with the columns that they print. No I/O."""

import random
import re
from typing import NamedTuple

from fields import Field
from query import Column

# No value contains one of these, so a row can be split there.
SEPARATORS = ("|", "|", "|", ";", " | ", "\t", "^^^", "#|", "##x##", "<>", "\x1f", "'", '"')


class Format(NamedTuple):
    text: str
    columns: tuple[Column, ...]
    prefix: str = ""


def _some(rng: random.Random, fields: list[Field]) -> list[Field]:
    return rng.sample(fields, rng.randint(1, 6))


def _spelled(rng: random.Random, name: str) -> str:
    return rng.choice((name, name, name.lower(), name.lower(), name.upper()))


def _width(rng: random.Random, field: Field) -> int:
    return rng.choice((20, 24, 32) if field.varies else (1, 2, 4, 6, 9, 10, 15, 20, 40))


def _sized(rng: random.Random, field: Field) -> tuple[str, Column]:
    """The "[.]size" of a field, and its column."""
    if rng.random() < 0.5:
        return "", Column(field.name.lower(), 0, rng.choice(SEPARATORS))
    width = _width(rng, field)
    suffix = rng.choice(("", " ", " ", rng.choice(SEPARATORS)))
    return f"{rng.choice(('', '.'))}{width}", Column(field.name.lower(), width, suffix)


def _whole(keys: list[Field]) -> list[Column]:
    return [Column(key.name.lower(), 0, "|") for key in keys]


def by_letters(rng: random.Random, fields: list[Field], keys: list[Field]) -> Format:
    """As in "%.18i %j". It ends with the sort keys, which are not cut."""
    prefix = rng.choice(("", "", "", "", "> ", "id="))
    text, columns = prefix, []
    for field in _some(rng, [field for field in fields if field.letter]):
        size, column = _sized(rng, field)
        text += f"%{size}{field.letter}{column.suffix}"
        columns.append(column)
    text += "".join(f"%{key.letter}|" for key in keys)
    return Format(text, (*columns, *_whole(keys)), prefix)


def by_names(rng: random.Random, fields: list[Field], keys: list[Field]) -> Format:
    """As in "jobid:.18|,name"."""
    texts, columns = [], []
    for field in _some(rng, [field for field in fields if field.name]):
        size, column = _sized(rng, field)
        plain = rng.random() < 0.3
        texts.append(_spelled(rng, field.name) + ("" if plain else f":{size}{column.suffix}"))
        columns.append(Column(column.field, 20) if plain else column)
    texts += [f"{key.name}:|" for key in keys]
    return Format(",".join(texts), (*columns, *_whole(keys)))


def by_percent(rng: random.Random, fields: list[Field], all_sized: bool) -> Format:
    """As in "jobid,jobname%-20"."""
    texts, columns = [], []
    for field in _some(rng, fields):
        width = _width(rng, field) if all_sized or rng.random() < 0.3 else 0
        size = f"%{rng.choice(('', '-'))}{width}" if width else ""
        texts.append(_spelled(rng, field.name) + size)
        columns.append(Column(field.name.lower(), width, " "))
    return Format(",".join(texts), tuple(columns))


def columns_of(text: str, fields: list[Field]) -> tuple[Column, ...]:
    """The columns of a format with letters."""
    names = {field.letter: field.name.lower() for field in fields}
    found = re.findall(r"%\.?(\d*)(\w)([^%]*)", text)
    return tuple(Column(names[letter], int(size or 0), suffix) for size, letter, suffix in found)


def _clock(rng: random.Random) -> str:
    """Its minute ends in 0, which distinguishes it from the times of the scene."""
    hour, minute = rng.choice((0, 6, 9, 11, 12, 15, 23)), rng.choice(("00", "30", "50"))
    seconds = rng.choice(("", "", ":00", ":07"))
    if rng.random() < 0.2:
        half = rng.choice(("AM", "am", " AM")) if hour < 12 else rng.choice(("PM", "pm", " PM"))
        return f"{(hour - 1) % 12 + 1}:{minute}{seconds}{half}"
    return f"{hour:0{rng.choice((1, 2, 2))}}:{minute}{seconds}"


def _date(rng: random.Random) -> str:
    if rng.random() < 0.15:
        return rng.choice(("1999-12-31", "2020-02-29", "2036-07-04", "today"))
    forms = "%F %F %F %m/%d/%y %m.%d.%y %m%d%y %m/%d %m.%d %m%d %-m/%-d".split()
    return f"<{rng.choice((0, 0, -1, -3, -40, -200))}d {rng.choice(forms)}>"


def calendar_time(rng: random.Random) -> str:
    """The manuals' dates and times of day, in any combination."""
    word = rng.choice(("midnight", "noon", "elevenses", "fika", "teatime", "NOON"))
    clock = word if rng.random() < 0.15 else _clock(rng)
    both = _date(rng) + rng.choice("TT-- ") + clock
    return rng.choice((clock, _date(rng), both, both))


def time_text(rng: random.Random) -> str:
    """A time that is not near the scene, or an invalid one."""
    if rng.random() < 0.08:
        return rng.choice(("25:00", "12:60", "13/01", "2026-13-01", "soon", "now-", "now-1eon"))
    if rng.random() < 0.7:
        return calendar_time(rng)
    amount = ("3000", "7200seconds", "30minutes", "1hour", "2hours", "1day", "3days", "2weeks")
    return f"now{rng.choice('--+')}{rng.choice(amount)}"
