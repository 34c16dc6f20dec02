#!/usr/bin/env -S python3 -B
"""Binaries built against the last release work with this build of libxce.so."""

import functools
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

import abi

sys.path.append("e2e/releases/compat")
import accepted_differences
import history

TODAY = abi.Interface(Path("libxce/include"), abi.exports_of(Path("libxce/abi/libxce.so.0")))
ADVICE = "The C structs are frozen: programs access new fields by name (xce/fields.h)."

COMPATIBLE_EDIT = ("types.h", "} xce_why_t;", ", XCE_WHY_APPENDED} xce_why_t;")
# Edits that break binaries: header, old text, new text, and a word that the report must contain.
BREAKING_EDITS = {
    "an input struct grows": ("types.h", "} xce_job_spec_t;", "int more;} xce_job_spec_t;", "more"),
    "an array item grows": ("types.h", "} xce_queue_t;", "int more;} xce_queue_t;", "more"),
    "a nested struct grows": ("types.h", "} xce_usage_t;", "int more;} xce_usage_t;", "more"),
    "an error grows": ("client.h", "} xce_error_t;", "long more;} xce_error_t;", "more"),
    "padding is used": ("types.h", "} xce_submitted_t;", "bool more;} xce_submitted_t;", "more"),
    "members swap places": ("types.h", "uint32_t uid, gid;", "uint32_t gid, uid;", "offset"),
    "a member changes type": ("types.h", "int32_t exit_code;", "float exit_code;", "exit_code"),
    "an enumerator is inserted": ("types.h", "XCE_JOB_HELD,", "MORE, XCE_JOB_HELD,", "JOB_HELD"),
    "a mask bit changes": ("client.h", "XCE_LIMIT_JOBS = 1", "XCE_LIMIT_JOBS = 64", "LIMIT_JOBS"),
    "a status changes": ("errnox.h", "E_XCE_BUSY 2012", "E_XCE_BUSY 2020", "E_XCE_BUSY"),
    "a parameter is added": ("client.h", "xcecli_nop(", "xcecli_nop(int more, ", "xcecli_nop"),
    "a callback changes": ("client.h", "(*xcecli_push_cb)(", "(*xcecli_push_cb)(int, ", "push"),
}


@functools.cache
def last_release() -> abi.Interface:
    folder = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    headers = history.unpack(history.LAST, folder, "libxce/include") / "libxce/include"
    accepted_differences.apply_to_headers(headers)
    return abi.Interface(headers, Path("e2e/releases/compat/exports.txt").read_text())


def changes_after_edit(header: str, old: str, new: str) -> str:
    """Compares the last release with today's interface after replacing a text in one header.

    Every comparison also has a compatible change, which must not hide a breaking one.
    """
    with tempfile.TemporaryDirectory() as work:
        include_dir = Path(work, "include")
        shutil.copytree(TODAY.include_dir, include_dir, copy_function=shutil.copyfile)
        for name, before, after in [COMPATIBLE_EDIT, (header, old, new)]:
            path = include_dir / "xce" / name
            text = path.read_text()
            assert before in text, f"{name} does not contain {before}"
            path.write_text(text.replace(before, after, 1))
        return abi.breaking_changes(last_release(), abi.Interface(include_dir, TODAY.exports))


class Abi(unittest.TestCase):
    def test_is_compatible_with_the_last_release(self) -> None:
        if report := abi.breaking_changes(last_release(), TODAY):
            self.fail(f"{report}\n{ADVICE}")

    def test_the_check_rejects_breaking_edits(self) -> None:
        for name, (header, old, new, word) in BREAKING_EDITS.items():
            with self.subTest(name):
                self.assertIn(word, changes_after_edit(header, old, new))

    def test_the_check_rejects_a_removed_function_and_a_new_version_or_soname(self) -> None:
        for old, new, word in [
            ("xcecli_nop@@XCE_0\n", "", "xcecli_nop"),
            ("xcecli_nop@@XCE_0", "xcecli_nop@@XCE_1", "xcecli_nop"),
            ("libxce.so.0", "libxce.so.1", "SONAME"),
        ]:
            with self.subTest(old=old, new=new):
                changed = abi.Interface(TODAY.include_dir, TODAY.exports.replace(old, new))
                self.assertIn(word, abi.breaking_changes(last_release(), changed))

    def test_the_check_accepts_an_appended_enumerator_and_a_new_type(self) -> None:
        added = "} xce_why_t; typedef struct { int more; } xce_more_t;"
        self.assertEqual(changes_after_edit("types.h", "} xce_why_t;", added), "")


if __name__ == "__main__":
    unittest.main()
