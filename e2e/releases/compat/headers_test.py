#!/usr/bin/env -S python3 -B
"""Source code written for the C headers of any release compiles with today's, without warnings."""

import subprocess
import tempfile
import unittest
from pathlib import Path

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
# Only the library fills in this struct. Releases 0.2 and 0.3 inserted members before its last one.
REORDERED = {"0.1": frozenset(["xce_event_t"]), "0.2": frozenset(["xce_event_t"])}


def errors(compiler: str, source: str, headers: Path) -> str:
    """The compiler's complaints. Structs grew until 0.3, so initializers may omit members."""
    flags = f"{WARNINGS} -Wno-missing-field-initializers -fsyntax-only"
    argv = [*compiler.split(), *flags.split(), f"-I{headers}", "-"]
    done = subprocess.run(argv, input=source, capture_output=True, text=True, check=False)
    return (done.stderr[:3000] or "failed") if done.returncode != 0 else ""


class OldSources(unittest.TestCase):
    def headers_of(self, release: str) -> Path:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        return history.unpack(release, folder, str(HEADERS)) / HEADERS

    def program_of(self, release: str) -> str:
        paths = sorted(self.headers_of(release).glob("xce/*.h"))
        headers = {path.name: path.read_text() for path in paths}
        return old_names.program(headers, REORDERED.get(release, frozenset()))

    def test_every_name_keeps_its_type_or_value(self) -> None:
        for release in history.COMMITS:
            program = self.program_of(release)
            for compiler in COMPILERS:
                with self.subTest(release=release, compiler=compiler):
                    self.assertFalse(errors(compiler, program, HEADERS))

    def test_the_check_notices_a_renamed_member(self) -> None:
        program = self.program_of("0.1")
        self.assertEqual(errors(COMPILERS[0], program, self.headers_of("0.1")), "")
        self.assertIn("job_id", errors(COMPILERS[0], program, self.headers_of("0.2")))

    def test_job_and_job_id_are_one_member_and_remain_free_as_variable_names(self) -> None:
        source = """
            #include "xce/client.h"
            _Static_assert(offsetof(xce_error_t, job) == offsetof(xce_error_t, job_id), "");
            uint64_t both(xce_submitted_t made, uint64_t job, uint64_t job_id) {
              return made.job + made.job_id + job + job_id;
            }"""
        self.assertEqual(errors("gcc -x c -std=c11", source, HEADERS), "")

    def test_xce_no_job_id_allows_structured_bindings(self) -> None:
        source = """
            #define XCE_NO_JOB_ID
            #include "xce/client.h"
            bool bind(xce_submitted_t made) {
              const auto [job, count, existing] = made;
              return job > count && existing;
            }"""
        self.assertEqual(errors("g++ -x c++ -std=c++17", source, HEADERS), "")


if __name__ == "__main__":
    unittest.main()
