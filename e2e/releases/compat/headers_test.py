#!/usr/bin/env -S python3 -B
"""Source code written for the last release's C headers still compiles, without warnings."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import accepted_differences
import history
import old_names

HEADERS = Path("libxce/include")
COMPILERS = [
    "gcc -x c -std=c99",
    "gcc -x c -std=c17",
    "clang-22 -x c -std=c11",
    "g++ -x c++ -std=c++20",
    "clang++-22 -x c++ -std=c++20",
]
WARNINGS = "-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wundef -Wmissing-braces -Werror"


def errors(compiler: str, source: str, headers: Path) -> str:
    """The compiler's complaints. The initializers omit members that are arrays."""
    flags = f"{WARNINGS} -Wno-missing-field-initializers -fsyntax-only"
    argv = [*compiler.split(), *flags.split(), f"-I{headers}", "-"]
    done = subprocess.run(argv, input=source, capture_output=True, text=True, check=False)
    return (done.stderr[:3000] or "failed") if done.returncode != 0 else ""


class OldSources(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        old = history.unpack(history.LAST, self.folder, str(HEADERS)) / HEADERS
        accepted_differences.apply_to_headers(old)
        paths = sorted(old.glob("xce/*.h"))
        self.program = old_names.program({path.name: path.read_text() for path in paths})

    def test_every_name_keeps_its_type_or_value(self) -> None:
        for compiler in COMPILERS:
            with self.subTest(compiler=compiler):
                self.assertFalse(errors(compiler, self.program, HEADERS))

    def test_the_check_notices_a_renamed_member(self) -> None:
        edited = shutil.copytree(HEADERS, self.folder / "edited", copy_function=shutil.copyfile)
        types = edited / "xce/types.h"
        types.write_text(types.read_text().replace("int32_t exit_code;", "int32_t renamed;"))
        self.assertIn("exit_code", errors(COMPILERS[0], self.program, edited))


if __name__ == "__main__":
    unittest.main()
