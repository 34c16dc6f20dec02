"""Draws a scenario from a seed and from the grammar in grammar/.

Each file of the grammar is a theme. A scenario uses base.txt and a few other themes. A line
"= WORD" starts a list of alternatives, one per line; an indented line continues an alternative with
another step. Three words are special: every alternative of "setup" runs first, "step" is drawn
repeatedly, and "since" names the first release that has the theme. In an alternative:

    @word       one alternative of that word, from any theme in use
    @word*3     up to three different ones
    <<a|b|>>    a, b or nothing
    USER new>   binds the next job variable
    @job        an earlier job; @same is the last job that was named or submitted
    owner>      the owner of that job runs the command
    again>      the user of the previous step does
"""

import random
import re
from pathlib import Path

from scenario import Restart, Scenario, parse_step

Theme = dict[str, list[str]]

_FOLDER = Path(__file__).with_name("grammar")
_DRAWS = 18
_MOST_THEMES = 3
_WORD = re.compile(r"@([a-z_]+)(?:\*(\d))?")
_CHOICE = re.compile(r"<<((?:(?!<<).)*?)>>")
_MISSING_JOB = "999"


def parse_theme(text: str) -> Theme:
    """Returns the alternatives of each word."""
    theme: Theme = {}
    alternatives: list[str] = []
    for line in text.splitlines():
        if line.startswith("= "):
            alternatives = theme.setdefault(line[2:], [])
        elif line.startswith(" "):
            alternatives[-1] += "\n" + line.strip()
        elif line and not line.startswith("# "):
            alternatives.append(line)
    return theme


def themes_of(release: str) -> dict[str, Theme]:
    """Reads the themes that use only what this release has."""

    def order(version: str) -> list[int]:
        return [int(number) for number in version.split(".")]

    every = {path.stem: parse_theme(path.read_text()) for path in sorted(_FOLDER.glob("*.txt"))}
    return {
        name: theme
        for name, theme in every.items()
        if order(theme.get("since", [release])[0]) <= order(release)
    }


class _Writer:
    """Expands alternatives into steps, and remembers the jobs."""

    def __init__(self, rng: random.Random, themes: list[Theme]) -> None:
        self.scenario: Scenario = []
        self._rng = rng
        self._themes = themes
        self._owners: dict[str, str] = {}  # by job variable
        self._same = ""
        self._user = "ann"

    def add(self, alternative: str) -> None:
        for line in alternative.splitlines():
            if match := _WORD.fullmatch(line):
                self.add(self.draw(match[1]))
            elif text := self._expand(line).strip():
                self.scenario.append(parse_step(self._bind(text) if "> " in text else text))

    def draw(self, word: str) -> str:
        """Each theme that has the word is equally likely, however long its list is."""
        lists = [theme[word] for theme in self._themes if word in theme]
        if not lists:
            raise ValueError(f"no theme in use defines @{word}")
        return self._rng.choice(self._rng.choice(lists))

    def _expand(self, text: str) -> str:
        while _CHOICE.search(text):
            text = _CHOICE.sub(lambda match: self._rng.choice(match[1].split("|")), text)
        return _WORD.sub(self._word, text)

    def _word(self, match: re.Match[str]) -> str:
        if match[1] in ("job", "same"):
            if match[1] == "job" and self._owners:
                self._same = self._rng.choice(list(self._owners))
            return f"${{{self._same}}}" if self._same else _MISSING_JOB
        count = self._rng.randint(0, int(match[2])) if match[2] else 1
        drawn = [self._expand(self.draw(match[1])) for _ in range(count)]
        # Commands refuse an option that is given twice.
        return " ".join({re.split("[ =:]", text)[0]: text for text in drawn}.values())

    def _bind(self, text: str) -> str:
        head, line = text.split("> ", 1)
        user, *words = head.split()
        aliases = {"owner": self._owners.get(self._same, "ann"), "again": self._user}
        self._user = aliases.get(user, user)
        if "new" in words:
            self._same = words[words.index("new")] = f"j{len(self._owners) + 1}"
            self._owners[self._same] = self._user
        return f"{' '.join([self._user, *words])}> {re.sub(' +', ' ', line)}"


def generate(seed: int, themes: dict[str, Theme]) -> Scenario:
    """Returns the same scenario for the same seed and themes."""
    rng = random.Random(seed)
    optional = sorted(themes.keys() - {"base"})
    chosen = rng.sample(optional, rng.randint(1, min(_MOST_THEMES, len(optional))))
    used = [themes[name] for name in ("base", *sorted(chosen))]
    writer = _Writer(rng, used)
    for theme in used:
        for alternative in theme.get("setup", []):
            writer.add(alternative)
    first = len(writer.scenario)
    for number in range(_DRAWS):
        writer.add(writer.draw("submission" if number < 2 else "step"))
    if not any(isinstance(step, Restart) for step in writer.scenario):
        position = rng.randint(first + 2, len(writer.scenario) - 2)
        writer.scenario.insert(position, Restart(clients=rng.random() < 0.75))
    if any("xce config " in str(step) for step in writer.scenario):
        # That command of each release refuses a newer cluster, whose settings it may not know.
        return [Restart(clients=True) if isinstance(s, Restart) else s for s in writer.scenario]
    return writer.scenario
