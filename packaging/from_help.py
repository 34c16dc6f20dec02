#!/usr/bin/env python3
"""Makes manual pages and completions of what programs say with --help, so that each thing is written once.

from_help.py man PROGRAM SECTION RELEASE   a manual page of PROGRAM and its commands
from_help.py bash|zsh|fish PROGRAM         completions of its commands and options
"""

import dataclasses
import os
import re
import subprocess
import sys

OPTION = re.compile(r"  (-{1,2}[^ ]+)(?: (.*))?$")
COMMAND = re.compile(r"  ([a-z][a-z-]*)  +(.+)$")


@dataclasses.dataclass
class Page:
    """What one command says with --help."""

    words: list[str]  # ["xce", "queue", "add"]
    lines: list[str]
    options: list[tuple[list[str], bool, str]]  # names, whether a value follows, what it does
    commands: list[tuple[str, str]]  # name, what it does

    @property
    def path(self):
        return " ".join(self.words)


def read(program: str, words: list[str]) -> list[Page]:
    """Returns the pages of `program` (called `words`) and, each after the one above it, of its commands."""
    emulator = [os.environ["XCE_EMULATOR"]] if "XCE_EMULATOR" in os.environ else []  # in a cross build
    is_xce = words == ["xce"]  # its --help is only a first screen, and all sections but the options list commands
    arguments = ["help", "all"] if is_xce else [*words[1:], "--help"]
    said = subprocess.run([*emulator, program, *arguments], stdout=subprocess.PIPE, text=True, check=True)
    page = Page(words, said.stdout.rstrip().splitlines(), [], [])
    if page.lines[0].startswith("Usage:"):
        page.lines.insert(0, "Slurm's command of this name, for an XCE cluster")
    section = ""
    entries = re.sub(r"\n {15,}(?=\S)", "  ", "\n".join(page.lines))  # joins the lines of each description
    for line in entries.splitlines():
        if re.match(r"\S.*:$", line):
            section = line
        elif section != "Examples:" and (match := OPTION.match(line)):
            rest = match[2] or ""
            kind, _, text = ("", "", rest.strip()) if rest.startswith(" ") else rest.partition("  ")
            page.options.append((match[1].split(","), bool(kind), " ".join(text.split())))
        elif (section == "Subcommands:" or (is_xce and section != "Examples:")) and (match := COMMAND.match(line)):
            page.commands.append((match[1], " ".join(match[2].split())))
    return [page] + [below for name, _ in page.commands for below in read(program, [*words, name])]


def roff(text):
    text = text.replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq").replace("`", "\\(ga")
    return "\\&" + text if text.startswith(".") else text


def body(page):
    """The lines of --help: rows of two columns with a hanging name, indented lines as they are, others as paragraphs."""
    out, kind = [], ""  # of the line before
    for line in page.lines[1:]:
        left, _, right = line.strip().partition("  ")
        if line.startswith(" " * 12) and kind == "row":
            out.append(roff(line.strip()))
            continue
        before = kind
        if re.match(r" {2,6}\S", line) and (right or left.startswith("-")):
            kind = "row"
            out += [".TP", "\\fB" + roff(left) + "\\fR"] + [roff(right.strip())] * bool(right)
        elif line.startswith(" "):
            kind = "as it is"
            out += [".nf", roff(line), ".fi"]
        else:
            kind = "text" if line else ""
            out += [".PP"] * (before != kind or bool(re.match("[A-Z][a-z ]*:", line))) + [roff(line)] * bool(line)
    return "\n".join(out)


def man(pages, section, release):
    top, *others = pages
    name = top.words[0]
    about = re.sub(rf"^{name}: ", "", top.lines[0]).rstrip(".")
    print(f'.TH {name.upper()} {section} "" "XCE {release}" "XCE"')
    print(f".SH NAME\n{name} \\- {roff(about)}\n.SH DESCRIPTION\n{body(top)}")
    if others:
        print(".SH COMMANDS")
    for page in others:
        print(f".SS {roff(page.path)}\n{roff(page.lines[0])}\n{body(page)}")


def quoted(text):
    return "'" + text.replace("'", "'\\''") + "'"


# Each shell's function follows the words up to the cursor as far as they name commands.


def bash(pages):
    name = pages[0].path
    print(f"_{name}() {{\n  local word at={name} words")
    print('  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do\n    case "$at $word" in')
    print("      " + " | ".join(quoted(page.path) for page in pages[1:]) + ') at="$at $word" ;;\n    esac\n  done')
    print("  case $at in")
    for page in pages:
        words = [command for command, _ in page.commands] + [name for names, _, _ in page.options for name in names]
        print(f"    {quoted(page.path)}) words={quoted(' '.join(words))} ;;")
    print('  esac\n  mapfile -t COMPREPLY < <(compgen -W "$words" -- "${COMP_WORDS[COMP_CWORD]}")\n}')
    print(f"complete -o default -F _{name} {name}")


def zsh(pages):
    name = pages[0].path

    def described(rows):
        return " ".join(quoted(word.replace(":", "\\:") + ":" + text) for word, text in rows)

    print(f"#compdef {name}\nlocal word at={name}\nlocal -a commands options")
    print('for word in "${(@)words[2,CURRENT-1]}"; do\n  case "$at $word" in')
    print("    (" + "|".join(quoted(page.path) for page in pages[1:]) + ') at="$at $word" ;;\n  esac\ndone')
    print("case $at in")
    for page in pages:
        options = [(name, text) for names, _, text in page.options for name in names]
        print(f"  ({quoted(page.path)}) commands=({described(page.commands)}) options=({described(options)}) ;;")
    print("esac\nif [[ $PREFIX == -* ]]; then _describe option options; return; fi")
    print("if (( $#commands )); then _describe command commands; else _files; fi")


def fish(pages):
    name = pages[0].path
    print(f"function __{name}_at\n  set -l at {name}\n  for word in (commandline -opc)[2..]")
    print("    if contains -- \"$at $word\" " + " ".join(quoted(page.path) for page in pages[1:]))
    print('      set at "$at $word"\n    end\n  end\n  test "$at" = "$argv"\nend')
    for page in pages:
        at = f"complete -c {name} -n {quoted(f'__{name}_at {page.path}')}"
        for command, text in page.commands:
            print(f"{at} -f -a {command} -d {quoted(text)}")
        for names, has_value, text in page.options:
            spelled = " ".join(("-l " if name.startswith("--") else "-s ") + name.lstrip("-") for name in names)
            print(f"{at} {spelled}{' -r' * has_value} -d {quoted(text)}")


def main(kind, program, *rest):
    pages = read(os.path.abspath(program), [os.path.basename(program)])
    if kind == "man":
        man(pages, *rest)
    else:
        {"bash": bash, "zsh": zsh, "fish": fish}[kind](pages)


if __name__ == "__main__":
    main(*sys.argv[1:])
