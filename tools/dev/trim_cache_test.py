#!/usr/bin/env -S python3 -B
"""Which files trim_cache.py keeps."""

import os
import tempfile
import unittest
from pathlib import Path

from trim_cache import trim


class TrimCacheTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def add(self, name, read, written):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(b"x" * 10)
        os.utime(path, (read, written))

    def left(self):
        return sorted(path.name for path in self.folder.rglob("*") if path.is_file())

    def test_keeps_what_was_read_or_written_last(self):
        self.add("cas/00/read", read=400, written=1)
        self.add("cas/01/old", read=200, written=200)
        self.add("ac/00/written", read=1, written=300)
        self.add("ac/01/oldest", read=100, written=100)
        trim(self.folder, 40)
        self.assertEqual(self.left(), ["old", "oldest", "read", "written"])
        trim(self.folder, 29)
        self.assertEqual(self.left(), ["read", "written"])

    def test_trims_the_build_cache_of_go(self):
        self.add("00/old-a", read=1, written=1)
        self.add("00/old-d", read=2, written=2)
        self.add("01/new-d", read=3, written=3)
        self.add("02/kept-d/program", read=1, written=1)
        self.add("README", read=1, written=1)
        trim(self.folder, 10)
        self.assertEqual(self.left(), ["README", "new-d", "program"])

    def test_leaves_other_files_alone(self):
        self.add("notes/00/mine", read=1, written=1)
        self.add("cas/00/cached", read=2, written=2)
        trim(self.folder, 0)
        self.assertEqual(self.left(), ["mine"])

    def test_accepts_a_cache_that_does_not_exist_yet(self):
        trim(self.folder / "none", 0)
        self.assertEqual(list(self.folder.iterdir()), [])


if __name__ == "__main__":
    unittest.main()
