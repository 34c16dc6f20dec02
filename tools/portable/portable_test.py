#!/usr/bin/env -S python3 -B
"""The pins of the portable toolchain agree with one another, and its string.h with glibc."""

import ctypes
import re
import unittest
from pathlib import Path

import lock
import string_h

HERE = Path("tools/portable")
LOCKED = re.findall(
    r"^(\w+) [\w-]+/(\S+)-([^-]+)-[^-]+#[0-9a-f]{64}$",
    (HERE / "packages.lock").read_text(),
    re.MULTILINE,
)
VERSIONS = {(environment, name): version for environment, name, version in LOCKED}


class Pins(unittest.TestCase):
    def test_the_lock_has_every_wanted_package(self):
        for environment, lines in lock.parse((HERE / "packages.txt").read_text()).items():
            for spec, *_ in lines:
                name, *wanted = spec.split("=")
                prefix = wanted[0] + "." if wanted else ""
                self.assertTrue((VERSIONS[environment, name] + ".").startswith(prefix), spec)

    def test_capnproto_is_compiled_from_the_version_of_its_headers(self):
        source = f"/capnproto_{VERSIONS['conda', 'capnproto']}.orig."
        self.assertIn(source, (HERE / "sources.txt").read_text())

    def test_bazelversion_names_the_locked_bazel(self):
        self.assertEqual(Path(".bazelversion").read_text().strip(), VERSIONS["bazel", "bazel"])


class StringFunctions(unittest.TestCase):
    def test_aliases_have_the_names_of_glibc(self):
        tables = string_h.tables()
        self.assertEqual([tables["sigabbrev_np"][n] for n in (6, 17, 29)], ["ABRT", "CHLD", "POLL"])
        names = [tables["strerrorname_np"][n] for n in (11, 35, 95)]
        self.assertEqual(names, ["EAGAIN", "EDEADLK", "EOPNOTSUPP"])

    def test_each_result_is_that_of_a_glibc_which_has_the_function(self):
        libc = ctypes.CDLL("libc.so.6")
        for name, results in string_h.tables().items():
            if function := getattr(libc, name, None):
                function.restype = ctypes.c_char_p
                real = {n: text.decode() for n in range(max(results) + 1) if (text := function(n))}
                self.assertEqual(results, real)


if __name__ == "__main__":
    unittest.main()
