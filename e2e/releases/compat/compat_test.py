#!/usr/bin/env -S python3 -B
"""The example programs, command lines and REST calls of the last release still work."""

import contextlib
import json
import shlex
import tempfile
import unittest
from pathlib import Path

import cluster
import facts
import history
import session
from accepted_differences import DIFFERENCES, EDITS, NO_MAPS, WAIT_FOR_HOSTS

ROOT = Path.cwd()  # the runfiles, laid out like bazel-bin and the source tree together
LIBRARY = ROOT / "libxce/abi/libxce.so.0"
HEADERS = ROOT / "libxce/include"


class OldPrograms(unittest.TestCase):
    cluster: cluster.Cluster
    steps: list[session.Step]
    tree: Path

    @classmethod
    def setUpClass(cls) -> None:
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        cls.cluster = stack.enter_context(cluster.running(ROOT, directory))
        cls.tree = history.unpack(history.LAST, directory / "release")
        # First, because its job ids are those of a new cluster.
        cls.steps = list(session.run(cls.cluster, WAIT_FOR_HOSTS.apply))

    def succeed(self, line: str) -> str:
        done = self.cluster.shell(f"export LD_LIBRARY_PATH={LIBRARY.parent}; {line}")
        self.assertEqual(done.returncode, 0, f"{line}\n{done.stdout}{done.stderr}")
        return done.stdout

    def compile(self, source: Path, headers: Path) -> None:
        """Builds ./program, linked with today's library."""
        compiler = "gcc -std=c11" if source.suffix == ".c" else "g++ -std=c++17"
        files = shlex.join([f"-I{headers}", str(source), str(LIBRARY)])
        self.succeed(f"{compiler} -Wall -Wextra -Wpedantic -Werror {files} -o program")

    def run_c_examples(self, headers: Path) -> None:
        for name, key in [("submit.c", ""), ("submit_and_wait.cc", "key-$RANDOM-$$")]:
            source = self.tree / "libxce/examples" / name
            self.compile(source, headers)
            said = self.succeed(f"./program {key} sh -c 'echo ran'")
            self.assertRegex(said, r"^job \d+ (is in state \d|ended with exit code 0)\n$")
            job = said.split()[1]
            self.assertEqual(self.succeed(f"xce wait --quiet {job} && xce logs {job}"), "ran\n")

    def test_command_lines_and_rest_calls_give_the_recorded_results(self) -> None:
        rows = json.loads((session.HERE / "recorded.json").read_text())
        self.assertEqual([line for line, _ in rows], [step.line for step in self.steps])
        occurred = set()
        for (line, recorded), step in zip(rows, self.steps, strict=True):
            lost = []
            for fact in facts.missing(recorded, step.observations):
                accepted = {each for each in DIFFERENCES if each.covers(line, fact)}
                occurred |= accepted
                lost += [] if accepted else [fact]
            with self.subTest(line=line):
                self.assertFalse(lost, f"no longer true. The output:\n{step.output[:3000]}")
        self.assertEqual(set(DIFFERENCES) - occurred, set(), "these differences do not occur")

    def test_the_changelog_has_each_accepted_difference(self) -> None:
        newest = " ".join((ROOT / "CHANGELOG.md").read_text().split("\n## ")[1].split())
        self.assertEqual([each for each in DIFFERENCES + EDITS if each.changelog not in newest], [])

    def test_c_examples_work_when_recompiled(self) -> None:
        self.run_c_examples(HEADERS)

    def test_c_binaries_work_without_recompiling(self) -> None:
        headers = self.tree / "libxce/include"
        self.run_c_examples(headers)
        self.compile(session.HERE / "layout.c", headers)
        self.assertEqual(self.succeed("./program $XCE_MASTERS"), "ok\n")

    def test_python_example_works_with_the_releases_package_and_todays(self) -> None:
        readme = (self.tree / "python/README.md").read_text()
        example = readme.split("```python\n")[1].split("```")[0]
        (self.cluster.directory / "Makefile").write_text("test:\n")
        without_maps = NO_MAPS.apply(example).replace("sum, squares", "sum, list(squares)")
        for tree, program in ((self.tree, without_maps), (ROOT, example)):
            with self.subTest(package=tree.name):
                (self.cluster.directory / "futures.py").write_text(program)
                said = self.succeed(f"PYTHONPATH={tree}/python python3 -B futures.py")
                self.assertEqual(said, "1024\n4999950000\n0\n14\n")


if __name__ == "__main__":
    unittest.main()
