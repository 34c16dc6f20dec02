"""Compares two answers to a query. No I/O."""

import functools
import itertools
import re
from collections.abc import Iterable
from typing import NamedTuple

import rows
import rules
from query import SWEEP, Answer, Facts, Query, as_typed
from rows import Cell, Row
from rules import Rule

UNCOMPARED = "not compared"


class Difference(NamedTuple):
    kind: str  # such as "squeue timelimit"
    expected: str
    got: str


class Verdict(NamedTuple):
    differences: list[Difference]
    documented: set[str]  # the names of the rules that changed Slurm's answer


@functools.cache
def _rules_for(table: tuple[Rule, ...], key: str) -> list[Rule]:
    return [rule for rule in table if re.fullmatch(rule.fields, key)]


def _applied(rule: Rule, text: str, facts: Facts) -> str:
    replace = rule.replacement
    if callable(replace):
        return re.sub(rule.value, lambda found: replace(found, facts), text)
    return "" if replace is None else re.sub(rule.value, replace, text)


def _documented(table: Iterable[Rule], text: str, facts: Facts, used: set[str]) -> str:
    for rule in table:
        text, before = _applied(rule, text, facts), text
        if text != before:
            used.add(rule.name)
    return text


def _masked(command: str, cell: Cell, facts: Facts, used: set[str] | None) -> Cell:
    """Only Slurm's answer has a set, which gets the documented rules that change it."""
    key = f"{command} {cell.field}"
    documented = _rules_for(rules.DOCUMENTED, key)
    text = plain = cell.text.strip(" ")
    if used is not None:
        text = _documented(documented, text, facts, used)
    if any(rule.replacement is None for rule in documented):
        return cell._replace(text="", field=UNCOMPARED)
    for rule in _rules_for(rules.VARYING, key):
        text = _applied(rule, text, facts)
    # Padding counts, except around a value whose length may differ.
    text = cell.text if text == plain and not documented else text
    if re.fullmatch(rules.WITH_ARRAY_IDS, key):
        text = re.sub(rf"(?<![\w:.]){facts.sweep}(?![\d:])", SWEEP, text)
    return cell._replace(text=text)


def _tie(query: Query, row: Row) -> tuple[str, ...]:
    """The values by which the row is sorted, as far as it shows them."""
    if row and row[0].field == rows.HEAD:
        return (rows.HEAD, row[0].text)
    shown = {cell.field: cell.text.strip() for cell in row}
    keys = itertools.takewhile(shown.__contains__, query.sorted_by or ())
    first_host = functools.partial(re.sub, r"\[|[-,\]].*", "")
    return tuple(first_host(shown[k]) if k in ("nodelist", "nodes") else shown[k] for k in keys)


def _normalized(query: Query, answer: Answer, used: set[str] | None) -> list[Row]:
    command = "json" if query.form == "json" else query.words[0]
    text = answer.out
    if query.form == "json":  # it repeats the command line, whose dates count from the run's day
        for word in query.words:
            typed = as_typed(word, answer.facts)
            for written in {typed, typed.replace("/", "\\/")} - {word}:
                text = text.replace(f'"{written}"', f'"{word}"')
    if used is not None and query.form == "records":
        text = _documented(rules.DOCUMENTED_IN_RECORDS, text, answer.facts, used)
    found = []
    for row in rows.split(query, text):
        cells = (_masked(command, cell, answer.facts, used) for cell in row)
        found.append([cell for cell in cells if cell.field != UNCOMPARED])
    if query.sorted_by is None:
        return found
    # Slurm leaves rows with equal sort keys in an order that depends on timing.
    groups = itertools.groupby(found, functools.partial(_tie, query))
    return [row for _, group in groups for row in sorted(group)]


def _errors(answer: Answer) -> str:
    """Messages are worded freely. Whether there is one counts, and so do the times in it."""
    times = re.findall(r"\((\d{4}-[\dT:-]{14})\)", answer.errors)
    masked = (_masked("errors", Cell("", time), answer.facts, None).text for time in times)
    return " ".join(("a message", *masked)) if answer.errors else "no message"


def _text(row: Row) -> str:
    return "".join(cell.text + (cell.after or " ") for cell in row)[:150]


def _by_field(row: Row) -> dict[str, list[str]]:
    values: dict[str, list[str]] = {}
    for cell in row:
        values.setdefault(cell.field, []).append(cell.text + cell.after)
    return values


def _in_rows(expected: Row, got: Row) -> list[Difference]:
    """Compares by field, so that one missing key of a record is one difference."""
    theirs, ours = _by_field(expected), _by_field(got)
    pairs = {key: (theirs.get(key, []), ours.get(key, [])) for key in theirs | ours}
    found = [Difference(key, repr(a), repr(b)) for key, (a, b) in pairs.items() if a != b]
    if expected != got and not found:
        return [Difference("order of fields", _text(expected), _text(got))]
    return found


def _in_output(expected: list[Row], got: list[Row]) -> list[Difference]:
    if len(expected) != len(got):
        extra = (
            [_text(row) for row in ours if row not in theirs][:3]
            for ours, theirs in ((expected, got), (got, expected))
        )
        counts = (len(expected), len(got))
        return [Difference("rows", *(f"{n}: {e}" for n, e in zip(counts, extra, strict=True)))]
    pairs = [(a, b) for a, b in zip(expected, got, strict=True) if a != b]
    if pairs and sorted(expected) == sorted(got):
        return [Difference("order of rows", _text(pairs[0][0]), _text(pairs[0][1]))]
    return [difference for a, b in pairs for difference in _in_rows(a, b)]


def compare(query: Query, slurm: Answer, other: Answer, other_is_slurm: bool = False) -> Verdict:
    """Returns the first difference of each kind."""
    documented: set[str] = set()
    found = []
    if slurm.code != other.code:
        found.append(Difference("exit code", str(slurm.code), f"{other.code} {other.errors[:150]}"))
    else:
        if _errors(slurm) != _errors(other):
            found.append(Difference("errors", slurm.errors[:150], other.errors[:150]))
        got = _normalized(query, other, set() if other_is_slurm else None)
        found += _in_output(_normalized(query, slurm, documented), got)
    command = query.words[0] + " --json" * (query.form == "json" and query.words[0] != "GET")
    first = {one.kind: one._replace(kind=f"{command} {one.kind}") for one in reversed(found)}
    return Verdict(list(reversed(first.values())), documented)


def _counterparts(anchor: list[Row], table: list[Row]) -> list[Row]:
    """For each row of `anchor`, the one at its place, or the most similar if the numbers differ."""
    if len(anchor) == len(table):
        return table
    cells = [set(row) for row in table]

    def most_similar(row: Row) -> Row:
        return table[max(range(len(table)), key=lambda i: len(cells[i].intersection(row)))]

    return [most_similar(row) if table else [] for row in anchor]


def _order(row: Row, other: Row) -> str:
    """Says whether the fields that both rows have are in the same order."""
    ours, theirs = _by_field(row), _by_field(other)
    is_same = [key for key in ours if key in theirs] == [key for key in theirs if key in ours]
    return "as in this build" if is_same else " ".join(ours)


def aligned_values(query: Query, slurm: Answer, ours: Answer, last: Answer) -> list[dict[str, str]]:
    """Returns every value of each of these answers, under names that follow our rows."""
    tables = [
        _normalized(query, slurm, set()),
        *(_normalized(query, a, None) for a in (ours, last)),
    ]
    # Rows are paired without our values, which could otherwise choose a row that excuses them.
    anchor = tables[2] if len(tables[2]) == len(tables[1]) else tables[0]
    found = []
    for answer, table in zip((slurm, ours, last), tables, strict=True):
        values = {"exit code": str(answer.code), "errors": _errors(answer), "rows": str(len(table))}
        pairs = zip(_counterparts(anchor, table), tables[1], strict=False)
        for number, (row, our_row) in enumerate(pairs, 1):
            values[f"row {number}, order of fields"] = _order(row, our_row)
            values |= {f"row {number}, {key}": repr(texts) for key, texts in _by_field(row).items()}
        found.append(values)
    return found
