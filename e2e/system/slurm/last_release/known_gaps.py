"""Tells a known gap from a regression, where XCE differs from Slurm. Pure.

A value passes if it equals Slurm's. If it equals that of XCE's last release instead, it is a known
gap. A third value fails, unless a second run shows that it comes from a race.
"""

import enum
from collections import Counter
from collections.abc import Iterable, Mapping
from typing import NamedTuple


class Value(NamedTuple):
    """One value of an answer in each system. It is empty where it is missing."""

    slurm: str  # after the documented differences
    ours: str
    last: str

    def __str__(self) -> str:
        slurm, ours, last = (text[:300] for text in self)
        return f"expected {slurm!r}, got {ours!r}, last release {last!r}"


Values = dict[str, Value]


class Outcome(enum.Enum):
    """What a case that differs from Slurm counts as."""

    GAP = "known gaps, in which XCE answers as its last release did"
    RACE = "races, in which a difference did not repeat"
    FAILED = "failures, with a value that neither Slurm nor the last release gives"


def align(slurm: Mapping[str, str], ours: Mapping[str, str], last: Mapping[str, str]) -> Values:
    """Returns the values in which this build differs from Slurm."""
    every = {
        key: Value(slurm.get(key, ""), ours.get(key, ""), last.get(key, ""))
        for key in sorted({*slurm, *ours})
    }
    return {key: value for key, value in every.items() if value.ours != value.slurm}


def third_values(values: Values) -> Values:
    """Returns those in which this build differs from both."""
    return {key: v for key, v in values.items() if v.ours not in (v.slurm, v.last)}


def judge(first: Values, second: Values) -> tuple[Outcome, Values]:
    """Returns the outcome, and the values that show it.

    `second` is from another run of both builds, which is needed only if `first` has third values.
    A value that changes in every run of both builds is a measurement, and counts as a race.
    """
    suspects = third_values(first)
    if not suspects:
        return Outcome.GAP, first
    failing = {
        key: value
        for key, value in third_values(second).items()
        if key in suspects and (value.ours == first[key].ours or value.last == first[key].last)
    }
    return (Outcome.FAILED, failing) if failing else (Outcome.RACE, suspects)


def label(outcome: Outcome) -> str:
    """The start of a case's line in a report. The nightly run looks for FAILED."""
    return {Outcome.GAP: "known gap", Outcome.RACE: "race", Outcome.FAILED: "FAILED"}[outcome]


def describe(values: Values) -> str:
    """One indented line per value."""
    return "\n".join(f"  {key}: {value}" for key, value in values.items())


def summary(outcomes: Iterable[Outcome]) -> str:
    """One line per outcome, with its number of cases."""
    counts = Counter(outcomes)
    return "\n".join(f"{counts[outcome]:6} {outcome.value}" for outcome in Outcome)
