#!/usr/bin/env python3
"""Compares the commands and options that the manual mentions with the help of `xce`."""

import re
import shlex
import subprocess
import sys
import tomllib
import unittest
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, "packaging")
import from_help

XCE = str((Path("bazel-bin" if Path("bazel-bin").exists() else ".") / "cli/xce").absolute())
PAGES = {tuple(page.words[1:]): page for page in from_help.read(XCE, ["xce"])}
BLOCK = re.compile(r"^ *```(\w*)[^\n]*\n(.*?)^ *```$", re.M | re.S)
SPAN = re.compile(r"`([^`]+)`")
# At the start of a shell command, up to its end.
MENTION = re.compile(
    r"(?:^|[|;&(]|\$ |\bsudo ) *xce +((?:'[^'\n]*'|\"[^\"\n]*\"|[^|;&)<>#\n])*)", re.M
)
# These take a script or a command, whose options are not those of xce.
WITH_TAIL = {("submit",), ("run",), ("alloc",)}


def options_of(command: tuple[str, ...]) -> dict[str, bool]:
    """Returns the options of a command and of those above it, and whether each takes a value."""
    options: dict[str, bool] = {}
    for length in range(len(command) + 1):
        for names, has_value, text in PAGES[command[:length]].options:
            options |= dict.fromkeys(names, has_value)
            options |= dict.fromkeys(re.findall(r"\((--[\w-]+) undoes this\)", text), False)
    return options


def problem_with(arguments: str) -> str:
    """Returns what `xce ARGUMENTS` names that does not exist, or ""."""
    command: tuple[str, ...] = ()
    words = iter(shlex.split(arguments))
    for word in words:
        if word == "--" or (command == () and word == "help"):
            break
        if re.match(r"--?[A-Za-z]", word):
            name = word.partition("=")[0] if word.startswith("--") else word[:2]
            if name not in options_of(command):
                return f"no option {name}"
            if options_of(command)[name] and word == name:
                next(words, None)
        elif (*command, word) in PAGES:
            command = (*command, word)
        elif command in WITH_TAIL:
            break
        elif PAGES[command].commands:
            is_placeholder = not re.fullmatch(r"[a-z-]+", word)
            return "" if is_placeholder else f"no command {word}"
    return ""


def mentions(text: str) -> Iterator[str]:
    """Yields the arguments of each `xce` command in a page's code spans and shell blocks."""
    pieces = [" ".join(span.split()) for span in SPAN.findall(BLOCK.sub("", text))]
    for language, block in BLOCK.findall(text):
        lines = block.replace("\\\n", " ").splitlines()
        if language in {"sh", "console"}:
            pieces += [line for line in lines if language == "sh" or line.startswith("$ ")]
    for piece in pieces:
        yield from (match[1].strip() for match in MENTION.finditer(piece))


def help_text(*arguments: str) -> str:
    return subprocess.check_output([XCE, *arguments], text=True)


class ManualTest(unittest.TestCase):
    def test_mentions_only_what_exists(self) -> None:
        pages = [Path("README.md"), Path("e2e/requirements.md"), *Path("docs").rglob("*.md")]
        found = [(page, each) for page in sorted(pages) for each in mentions(page.read_text())]
        self.assertGreater(len(found), 400)
        problems = [
            f"{page}: xce {arguments}: {problem}"
            for page, arguments in found
            if (problem := problem_with(arguments))
        ]
        self.assertEqual("\n".join(problems), "")

    def test_the_daemons_have_the_settings_of_the_examples(self) -> None:
        reference = Path("docs/reference/settings.md").read_text()
        flags = dict(re.findall(r"^## (\w+)\n(.*?)(?=^## |\Z)", reference, re.M | re.S))
        daemons = {"controller": "xce_controller", "scheduler": "xce_scheduler", "worker": "xcecd"}
        used = [
            (page, daemon, key.replace("_", "-"))
            for page in sorted(Path("docs").rglob("*.md"))
            for language, block in BLOCK.findall(page.read_text())
            if language == "toml"
            for table, daemon in daemons.items()
            for key in tomllib.loads(block).get(table, {})
        ]
        self.assertGreater(len(used), 10)
        for page, daemon, flag in used:
            self.assertTrue(re.search(rf"`--{flag}[ ,`]", flags[daemon]), f"{page}: {flag}")

    def test_wrong_mentions_are_found(self) -> None:
        page = (
            "`xce host drain n1`, `xce\njobs --mien`\n```sh\na | xce run -c 2 --mem 1 ls -l\n```\n"
        )
        self.assertEqual(
            [problem_with(arguments) for arguments in mentions(page)],
            ["no command drain", "no option --mien", "no option --mem"],
        )


class HelpTest(unittest.TestCase):
    def test_the_first_screen_fits_and_is_true(self) -> None:
        lines = help_text("--help").splitlines()
        self.assertLessEqual(len(lines), 24)
        self.assertLessEqual(max(map(len, lines)), 80)
        for line in lines[3:8]:
            for name in line[11:].split(", "):
                self.assertIn((name,), PAGES)
        flags = {name for line in lines for name in re.findall(r"(?<=[ ,])--?[a-z][\w-]*", line)}
        self.assertEqual(flags, set(options_of(())))

    def test_administrators_get_their_own_list(self) -> None:
        commands = re.findall(r"^  ([a-z]+) ", help_text("help", "admin"), re.M)
        self.assertLessEqual({"setup", "drain", "account", "doctor"}, set(commands))
        self.assertNotIn("submit", commands)

    def test_submit_leads_with_ten_options_and_groups_the_rest(self) -> None:
        for command in WITH_TAIL:
            text = "\n".join(PAGES[command].lines)
            main = text.partition("Main options:\n")[2].partition("\n\n")[0]
            self.assertEqual(len(re.findall(r"^  -", main, re.M)), 10)
            self.assertNotIn("Other options", text)
        self.assertLessEqual(max(map(len, PAGES["submit",].lines)), 80)

    def test_no_page_has_the_notation_of_the_parser(self) -> None:
        for page in PAGES.values():
            with self.subTest(page.path):
                self.assertNotRegex("\n".join(page.lines), r"\{false\}|\bU?INT\b|\n  [A-Z]\S* TEXT")

    def test_usage_errors_say_what_to_change(self) -> None:
        for arguments, message in {
            "job": "ID is missing: a job, an array",
            "account": "specify one of the subcommands show, add, modify, remove",
            "submit --time": "--time needs a value, as in '--time TIME'",
            "logs 1 --tail 1 --tail 2": "--tail was given more than once",
            "wait 1 --quiet --summary": "--quiet and --summary cannot be used together",
            "--output yaml jobs": "'yaml' is not table or json",
            "pki issue pki --role user --name ann --days week": "'week' is not a whole number",
            "cluster transfer --to 0": "--to: '0' is not a whole number from 1",
            "submit -p gpu job.sh": "to select a queue, use -q gpu",
            "submit --begin soon job.sh": "examples are 2h (from now), tomorrow",
            "host resume n1": "did you mean 'xce undrain'?",
            "token create": "did you mean 'xce login'?",
            "cluster remove ctl1": "'ctl1' is not a controller's ID",
            "help sumbit": "did you mean submit?",
        }.items():
            result = subprocess.run(
                [XCE, *arguments.split()], capture_output=True, text=True, check=False
            )
            with self.subTest(arguments):
                self.assertIn(message, result.stderr)
                self.assertIn(result.returncode, (2, 122))


if __name__ == "__main__":
    unittest.main()
