"""Reads accepted_differences.toml, whose header describes the format."""

import re
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

FILE = Path(__file__).with_name("accepted_differences.toml")
_CHECKS = ("recording", "tests", "scenarios")
_KEYS = {"check", "releases", "where", "what"}
_REASONS = {"corrects", "internal", "superseded"}
_SUPERSEDED_RELEASES = {"0.1", "0.2", "0.3"}


@dataclass(frozen=True)
class Entry:
    """One accepted difference."""

    check: str
    releases: tuple[str, ...]
    where: re.Pattern[str]
    what: re.Pattern[str]
    reason: str

    def __str__(self) -> str:
        return f"where = '{self.where.pattern}', what = '{self.what.pattern}'"


def _entry(table: dict[str, Any]) -> Entry:
    reasons = table.keys() & _REASONS
    if table.keys() - reasons != _KEYS or len(reasons) != 1:
        raise ValueError(f"it needs the keys {sorted(_KEYS)} and one of {sorted(_REASONS)}")
    if not all(table.values()):
        raise ValueError("a value is empty")
    if table["check"] not in _CHECKS:
        raise ValueError(f"check must be one of {_CHECKS}")
    releases = table["releases"]
    if not all(re.fullmatch(r"\d+\.\d+", str(release)) for release in releases):
        raise ValueError('releases must be a list such as ["0.4"]')
    if "superseded" in table and not _SUPERSEDED_RELEASES.issuperset(releases):
        raise ValueError(f"only results of {sorted(_SUPERSEDED_RELEASES)} can be superseded")
    where, what = re.compile(table["where"]), re.compile(table["what"])
    if what.search(""):
        raise ValueError("what matches every difference")
    return Entry(table["check"], tuple(map(str, releases)), where, what, table[reasons.pop()])


def parse(text: str) -> list[Entry]:
    """Returns the entries of a file. Raises ValueError if one is invalid."""
    document = tomllib.loads(text)
    if unknown := document.keys() - {"difference"}:
        raise ValueError(f"{FILE.name}: unknown tables: {sorted(unknown)}")
    entries = []
    for number, table in enumerate(document.get("difference", []), 1):
        try:
            entries.append(_entry(table))
        except (ValueError, re.error) as error:
            raise ValueError(f"{FILE.name}: entry {number}: {error}") from None
    return entries


class Accepted:
    """The entries of one check and one release. Remembers which of them have occurred."""

    def __init__(self, check: str, release: str, entries: list[Entry] | None = None) -> None:
        every = parse(FILE.read_text()) if entries is None else entries
        self._entries = [e for e in every if e.check == check and release in e.releases]
        self._occurred: set[Entry] = set()

    def accepts(self, where: str, what: str) -> bool:
        """Returns whether the difference `what` is accepted in the place named `where`."""
        found = [e for e in self._entries if e.where.fullmatch(where) and e.what.search(what)]
        self._occurred.update(found)
        return bool(found)

    def unused(self) -> list[Entry]:
        """Returns the entries that have not occurred. After a complete run, each is a failure."""
        return [entry for entry in self._entries if entry not in self._occurred]
