#!/usr/bin/env python3
"""Does what the pages in docs/slurm/tools/ tell their readers to do, in a site.

usage: pages.py [--install] [PAGE...]      default: all; --install only fetches what they need

A page's fenced blocks, from top to bottom:
  ```python title="NAME"   is the file of that name
  ```sh                    is typed; what installs a client fetches it once, in a folder for tests
  ```text                  is what the commands before it have printed, among other things

A full-screen program runs until it has drawn the text block that follows it.
"""

import os
import pathlib
import re
import sys

import cases
import packages
import screen

PAGES = pathlib.Path("docs/slurm/tools").absolute()
BLOCK = re.compile(r'^```(\w+)(?: title="(\S+)")?\n(.*?)^```$', re.M | re.S)
FULL_SCREEN = ("turm",)
# Programs that run after a page, with its client: cases that the manual has no reason to show.
AFTER_PAGE = {"submitit": packages.HERE / "submitit_short_job.py"}


# Tests run as root, on fewer processors than they ask for.
AS_ROOT = {"OMPI_ALLOW_RUN_AS_ROOT": "1", "OMPI_ALLOW_RUN_AS_ROOT_CONFIRM": "1", "OMPI_MCA_mpi_yield_when_idle": "1"}


def installed(command):
    """Folders for PATH with what the command would install; None: it is no such command."""
    if command.startswith("pip install "):
        return [packages.python(command.split()[2:])]
    if "get.nextflow.io" in command:
        return [packages.nextflow()]
    if command.startswith("apt install "):
        return packages.debian(command.split()[2:])
    return None


def follow(page, only_install=False):
    def case(folder):
        env, said, full_screen = {"HOME": str(folder), **AS_ROOT}, "", None
        for kind, name, text in BLOCK.findall((PAGES / f"{page}.md").read_text()):
            if kind == "sh" and (programs := installed(text)) is not None:
                env["PATH"] = ":".join(map(str, [*programs, os.environ["PATH"]]))
            elif only_install:
                continue
            elif name:
                (folder / name).write_text(text)
                (folder / name).chmod(0o755)
            elif kind == "sh" and text.split()[0] in FULL_SCREEN:
                full_screen = text.split()
            elif kind == "text" and full_screen:
                if missing := screen.missing_lines(full_screen, folder, env, text.splitlines()):
                    raise cases.Failed(f"{full_screen[0]} did not show {missing}")
                full_screen = None
            elif kind == "sh":
                said = cases.sh(text, folder, env, 300)
            elif kind == "text":
                for line in text.splitlines():
                    if " ".join(line.split()) not in " ".join(said.split()):
                        raise cases.Failed(f"`{line}` is not in\n{said[-3000:]}")
        if page in AFTER_PAGE and not only_install:
            cases.sh(f"python {AFTER_PAGE[page]}", folder, env, 300)

    return case


def main():
    words = sys.argv[1:]
    only_install = "--install" in words
    pages = [word for word in words if word != "--install"]
    every = sorted(page.stem for page in PAGES.glob("*.md") if page.stem not in ("README", "torchrun"))
    return cases.run([(page, follow(page, only_install)) for page in pages or every])


if __name__ == "__main__":
    sys.exit(main())
