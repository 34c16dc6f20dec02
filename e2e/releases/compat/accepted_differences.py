"""Reads accepted_differences.toml, whose header describes the format."""

import re
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

FILE = Path(__file__).with_name("accepted_differences.toml")
_CHECKS = ("recording", "tests", "scenarios")
_KEYS = {"check", "releases", "where", "what"}
_REASONS = {"corrects", "adds", "internal"}
_CITATIONS = {"manual": {"page", "quote"}, "slurm": {"script", "prints"}}
_MIN_QUOTE_WORDS = 4


@dataclass(frozen=True)
class Quote:
    """A passage that the manual of each of an entry's releases has."""

    page: str
    text: str

    def is_in(self, page: str) -> bool:
        """Line breaks and indentation do not count."""
        return " ".join(self.text.split()) in " ".join(page.split())


@dataclass(frozen=True)
class SlurmAnswer:
    """What a script prints on real Slurm."""

    script: str
    prints: str


@dataclass(frozen=True)
class Entry:
    """One accepted difference."""

    check: str
    releases: tuple[str, ...]
    where: re.Pattern[str]
    what: re.Pattern[str]
    kind: str  # corrects, adds or internal
    citation: Quote | SlurmAnswer | None

    def __str__(self) -> str:
        return f"where = '{self.where.pattern}', what = '{self.what.pattern}'"

    def matches(self, where: str, what: str, lacked: bool) -> bool:
        if self.kind == "adds" and not (self.citation or lacked):
            return False
        return bool(self.where.fullmatch(where) and self.what.search(what))


def _allowed_citations(kind: str, check: str) -> set[str]:
    """An entry needs exactly one of these, if there are any."""
    if kind == "corrects":
        return set(_CITATIONS)
    return {"manual"} if kind == "adds" and check != "scenarios" else set()


def _citation(table: dict[str, Any], kind: str) -> Quote | SlurmAnswer | None:
    allowed, given = _allowed_citations(kind, table["check"]), table.keys() & _CITATIONS.keys()
    if not allowed:
        if given:
            raise ValueError(f"this {kind} entry takes no citation")
        return None
    if len(given) != 1 or not given <= allowed:
        raise ValueError(f"{kind} needs one citation: {' or '.join(sorted(allowed))}")
    [source] = given
    cited, keys = table[source], _CITATIONS[source]
    if not isinstance(cited, dict) or cited.keys() != keys or not all(cited.values()):
        raise ValueError(f"{source} needs values for {sorted(keys)}")
    if source == "slurm":
        return SlurmAnswer(cited["script"], cited["prints"])
    if not cited["page"].endswith(".md") or len(cited["quote"].split()) < _MIN_QUOTE_WORDS:
        raise ValueError(f"quote at least {_MIN_QUOTE_WORDS} words from a Markdown page")
    return Quote(cited["page"], cited["quote"])


def _entry(table: dict[str, Any]) -> Entry:
    reasons = table.keys() & _REASONS
    if table.keys() - reasons - _CITATIONS.keys() != _KEYS or len(reasons) != 1:
        raise ValueError(f"it needs the keys {sorted(_KEYS)} and one of {sorted(_REASONS)}")
    if not all(table.values()):
        raise ValueError("a value is empty")
    if table["check"] not in _CHECKS:
        raise ValueError(f"check must be one of {_CHECKS}")
    releases = table["releases"]
    if not all(re.fullmatch(r"\d+\.\d+", str(release)) for release in releases):
        raise ValueError('releases must be a list such as ["0.4"]')
    where, what = re.compile(table["where"]), re.compile(table["what"])
    if what.search(""):
        raise ValueError("what matches every difference")
    [kind] = reasons
    citation = _citation(table, kind)
    return Entry(table["check"], tuple(map(str, releases)), where, what, kind, citation)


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

    def accepts(self, where: str, what: str, lacked: bool = False) -> bool:
        """Returns whether the difference `what` is accepted in the place named `where`.

        `lacked`: the release showed no value, or did not know what the request named.
        """
        found = [entry for entry in self._entries if entry.matches(where, what, lacked)]
        self._occurred.update(found)
        return bool(found)

    def unused(self) -> list[Entry]:
        """Returns the entries that have not occurred. After a complete run, each is a failure."""
        return [entry for entry in self._entries if entry not in self._occurred]
