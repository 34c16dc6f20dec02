#!/usr/bin/env -S python3 -B
"""Generated programs give the same results as with ProcessPoolExecutor, and run no call twice.

For a longer run on new programs, after `./dev build`:

    XCE_TEST_SEED=$RANDOM XCE_TEST_PROGRAMS=500 python/testing/differential_test.py
"""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import hypothesis
import programs
from fixture import TIMEOUT_S, ClusterTest
from hypothesis import strategies as st

SEED = int(os.environ.get("XCE_TEST_SEED", 1))
PROGRAMS = int(os.environ.get("XCE_TEST_PROGRAMS", 25))


class DifferentialTest(ClusterTest):
    def run_program(self, directory, *arguments):
        command = [sys.executable, "main.py", *map(str, arguments)]
        options = {"capture_output": True, "text": True, "timeout": TIMEOUT_S}
        done = subprocess.run(command, cwd=directory, **options)
        self.assertEqual(done.returncode, -9 if arguments[1] else 0, done.stderr)
        return done.stdout

    def write_program(self, steps):
        """Returns its directory, and its output with ProcessPoolExecutor."""
        directory = Path(tempfile.mkdtemp(dir=self.scratch))
        (directory / "main.py").write_text(programs.source(steps))
        (directory / "helper.py").write_text(programs.HELPER)
        expected = self.run_program(directory, "reference", 0, *range(len(steps)))
        (directory / "ran").write_text("")
        return directory, expected

    def test_every_kind_of_object_arrives_as_from_a_process_pool(self):
        directory, expected = self.write_program(programs.EVERY_OBJECT)
        for mode in ("pool", "key", "key"):
            self.assertEqual(self.run_program(directory, mode, 0, 0, 1), expected)

    @hypothesis.seed(SEED)
    @hypothesis.settings(
        max_examples=PROGRAMS,
        deadline=None,
        database=None,
        suppress_health_check=list(hypothesis.HealthCheck),
    )
    @hypothesis.given(programs.programs, st.sampled_from(["key", "plain", "pool"]), st.data())
    def test_results_are_those_of_a_process_pool(self, steps, mode, data):
        directory, expected = self.write_program(steps)
        orders = st.permutations(range(len(steps)))
        if mode == "key":  # earlier runs, which are killed after some steps, or end
            for die_after in data.draw(st.lists(st.integers(0, len(steps)), max_size=2)):
                self.run_program(directory, mode, die_after, *data.draw(orders))
        self.assertEqual(self.run_program(directory, mode, 0, *data.draw(orders)), expected)
        ran = (directory / "ran").read_text().split()
        self.assertEqual(sorted(ran), sorted(set(ran)))


if __name__ == "__main__":
    unittest.main()
