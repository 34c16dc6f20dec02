"""./dev lint --includes finds a missing include, and starts with the latest changes."""

import os
import subprocess
import sys

from scratch import PROJECT, ScratchTest

USES_SIZE = "size_t size = 0;\n"
INCLUDE = "#include <stddef.h>\n"


class IncludesTest(ScratchTest):
    def check(self, *args):
        """Returns the exit code and the line with the counts of files. Sets `output`."""
        done = subprocess.run(
            [sys.executable, "-B", PROJECT / "tools/lint/includes.py", *args],
            cwd=self.root,
            env=os.environ | {"XDG_CACHE_HOME": str(self.temporary / "cache")},
            stdout=subprocess.PIPE,
            text=True,
            check=False,
        )
        self.output = done.stdout
        return done.returncode, self.output.splitlines()[-2].removeprefix("includes: ")

    def test_a_missing_include_fails_although_a_neighbour_has_it(self):
        self.write({"a.cc": INCLUDE, "b.cc": USES_SIZE})
        self.assertEqual(self.check(), (1, "2 compiled, 0 cached, 0 left"))
        self.assertIn("b.cc:1:1: error: unknown type name 'size_t'", self.output)
        self.assertTrue(self.output.endswith("\n1 passed, 1 failed\n"))
        self.assertEqual(self.check(), (1, "1 compiled, 1 cached, 0 left"))
        self.write({"b.cc": INCLUDE + USES_SIZE})
        self.assertEqual(self.check(), (0, "1 compiled, 1 cached, 0 left"))

    def test_a_source_is_compiled_again_when_its_header_loses_an_include(self):
        self.write({"a.cc": '#include "other.h"\n' + USES_SIZE, "other.h": INCLUDE})
        self.assertEqual(self.check(), (0, "1 compiled, 0 cached, 0 left"))
        self.write({"other.h": ""})
        self.assertEqual(self.check(), (1, "1 compiled, 0 cached, 0 left"))

    def test_the_latest_change_comes_first_and_later_runs_continue(self):
        self.write({"a.cc": USES_SIZE, "b.cc": "", "c.cc": ""})
        self.commit()
        self.write({"c.h": ""})
        self.commit()
        self.write({"b.cc": INCLUDE})
        self.assertEqual(self.check("--limit=1"), (0, "1 compiled, 0 cached, 2 left"))
        self.assertEqual(self.check("b.cc"), (0, "0 compiled, 1 cached, 0 left"))
        self.assertEqual(self.check("--limit=1"), (0, "1 compiled, 1 cached, 1 left"))
        self.assertEqual(self.check("--all"), (1, "1 compiled, 2 cached, 0 left"))
