"""Splits an answer into rows of named values. No I/O."""

import json
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from query import ALL, Column, Query


class Cell(NamedTuple):
    field: str
    text: str  # with its padding
    after: str = ""


Row = list[Cell]
HEAD = "header"  # the field of lines above the rows
UNSPLIT = "line"  # the field of a line that does not have the expected columns
# The characters of the values that Slurm prints whole, even if they overflow their columns.
_UNCUT = dict.fromkeys(("timelimit", "timeleft", "timeused", "suspended"), "[0-9:-]") | {
    "normshares": "[0-9.e+-]",
    "reqnodes": r"[\w,\[\]-]",
}
_ABOVE_HEADER = re.compile(r"(\w{3} \w{3} [ \d]\d [\d:]{8} \d{4}\n|-{80}\n(.*\n)+?-{80}\n)?")


def _key(name: str) -> str:
    return name.strip().lower().replace("_", "")


def _named_columns(query: Query, head: list[str]) -> list[Column]:
    """Completes the query's columns with the names and widths in the header."""
    columns = list(query.columns)
    if columns and columns[0].field == ALL:
        separator = columns[0].suffix
        return [Column(name, 0, separator) for name in head[0].split(separator) if name]
    if len(head) < 2:
        return columns
    spans = [dashes.span() for dashes in re.finditer("-+", head[1])]
    names = [column.field for column in columns] or [head[0][a:b] for a, b in spans]
    return [Column(name, b - a, " ") for name, (a, b) in zip(names, spans, strict=False)]


def _split(line: str, prefix: str, columns: list[Column]) -> Row:
    pattern = re.escape(prefix)
    for column in columns:
        suffix = re.escape(column.suffix)
        if column.width and (uncut := _UNCUT.get(column.field)):
            pattern += f"(.{{{column.width}}}|{uncut}{{{column.width},}})({suffix})"
        elif column.width:
            pattern += f"(.{{{column.width}}})({suffix})"
        else:  # the last one may lack its separator
            pattern += f"((?:(?!{suffix}).)*)({suffix}|$)" if suffix else "(.*)()"
    if not (found := re.fullmatch(pattern, line)):
        return [Cell(UNSPLIT, line)]
    return [Cell(_key(c.field), found[2 * i + 1], found[2 * i + 2]) for i, c in enumerate(columns)]


def _table(query: Query, text: str) -> list[Row]:
    above = _ABOVE_HEADER.match(text)
    end = above.end() if above else 0
    lines = text[end:].removesuffix("\n").split("\n") if text[end:] else []
    ruled = len(lines) > 1 and re.fullmatch("(-+ )+", lines[1]) is not None
    head = lines[: 1 + ruled] if query.header else []
    columns = _named_columns(query, head) if lines else []
    rows = [[Cell(HEAD, line)] for line in text[:end].splitlines() + head]
    return rows + [_split(line, query.prefix, columns) for line in lines[len(head) :]]


def _records(text: str) -> list[Row]:
    rows: list[Row] = []
    first = re.escape(text.partition("=")[0])
    for record in filter(None, re.split(f"(?m)^(?={first}=)", text)):
        rows.append([])
        for pair in re.split(r"(?<=\s)(?=[A-Z][\w/:]*=)", record):
            name, _, value = pair.partition("=")
            rows[-1].append(Cell(_key(name), value.rstrip(), f"{value[len(value.rstrip()) :]}"))
    return rows


def _leaves(path: str, value: Any) -> Iterator[Cell]:
    if isinstance(value, dict) and value:
        for key in sorted(value):
            yield from _leaves(f"{path}.{key}", value[key])
    elif isinstance(value, list) and value:
        for item in value:
            yield from _leaves(f"{path}[]", item)
    else:
        yield Cell(path, json.dumps(round(value, 9) if isinstance(value, float) else value))


def _document(text: str) -> list[Row]:
    """Each item of a list at the top is a row, and so is each other value there."""
    try:
        top = sorted(json.loads(text).items())
    except (ValueError, AttributeError):
        return [[Cell(UNSPLIT, text)]] if text else []
    # Only XCE's cluster has backup controllers.
    top = [(key, value[:1] if key == "pings" else value) for key, value in top]
    items = ((key, value if value and isinstance(value, list) else [value]) for key, value in top)
    return [list(_leaves(key, item)) for key, values in items for item in values]


def split(query: Query, text: str) -> list[Row]:
    if query.form == "json":
        return _document(text)
    return _records(text) if query.form == "records" else _table(query, text)
