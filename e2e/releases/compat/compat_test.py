#!/usr/bin/env -S python3 -B
"""The example programs, command lines and REST calls of every release work with this build."""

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
from accepted_differences import Accepted

ROOT = Path.cwd()  # the runfiles, laid out like bazel-bin and the source tree together
LIBRARY = ROOT / "libxce/abi/libxce.so.0"
HEADERS = ROOT / "libxce/include"
RELEASES = list(history.COMMITS)
STABLE_ABI = RELEASES[RELEASES.index("0.3") :]  # these also have a Python package
# The options that the upgrade page gives a release's programs. They need a cluster of their own.
OWN_OPTIONS = {"0.1": {"XCE_ARRAY_ROWS": "tasks"}}


class OldPrograms(unittest.TestCase):
    cluster: cluster.Cluster
    steps: list[session.Step]
    trees: dict[str, Path]

    @classmethod
    def setUpClass(cls) -> None:
        stack = contextlib.ExitStack()
        cls.addClassCleanup(stack.close)
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        cls.cluster = stack.enter_context(cluster.running(ROOT, directory))
        cls.trees = {release: history.unpack(release, directory / release) for release in RELEASES}
        # First, because its job ids are those of a new cluster.
        cls.steps = list(session.run(cls.cluster, RELEASES[-1]))

    def steps_for(self, release: str) -> list[session.Step]:
        if release not in OWN_OPTIONS:
            return self.steps
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        with cluster.running(ROOT, directory, **OWN_OPTIONS[release]) as own:
            return list(session.run(own, release))

    def succeed(self, line: str) -> str:
        done = self.cluster.shell(f"export LD_LIBRARY_PATH={LIBRARY.parent}; {line}")
        self.assertEqual(done.returncode, 0, f"{line}\n{done.stdout}{done.stderr}")
        return done.stdout

    def compile(self, source: Path, headers: Path) -> None:
        """Builds ./program, linked with today's library."""
        compiler = "gcc -std=c11" if source.suffix == ".c" else "g++ -std=c++17"
        files = shlex.join([f"-I{headers}", str(source), str(LIBRARY)])
        self.succeed(f"{compiler} -Wall -Wextra -Wpedantic -Werror {files} -o program")

    def run_c_examples(self, release: str, headers: Path) -> None:
        for name, key in [("submit.c", ""), ("submit_and_wait.cc", "key-$RANDOM-$$")]:
            source = self.trees[release] / "libxce/examples" / name
            masters = "$XCE_MASTERS" if "HOST:PORT" in source.read_text() else ""
            self.compile(source, headers)
            said = self.succeed(f"./program {masters} {key} sh -c 'echo ran'")
            self.assertRegex(said, r"^job \d+ (is in state \d|ended with exit code 0)\n$")
            job = said.split()[1]
            self.assertEqual(self.succeed(f"xce wait --quiet {job} && xce logs {job}"), "ran\n")

    def test_command_lines_and_rest_calls_give_the_recorded_results(self) -> None:
        recordings = sorted(session.HERE.glob("*/recorded.json"))
        self.assertTrue(recordings)
        for recording in recordings:
            release = recording.parent.name
            accepted = Accepted("recording", release)
            rows = json.loads(recording.read_text())
            steps = self.steps_for(release)
            self.assertEqual([row[0] for row in rows], [s.line for s in steps[: len(rows)]])
            for (line, recorded), step in zip(rows, steps, strict=False):
                with self.subTest(release=release, line=line):
                    lost = facts.missing(recorded, step.observations)
                    lost = [fact for fact in lost if not accepted.accepts(line, fact)]
                    self.assertFalse(lost, f"no longer true. The output:\n{step.output[:3000]}")
            self.assertEqual(accepted.unused(), [], "these differences no longer occur")

    def test_c_examples_work_when_recompiled(self) -> None:
        for release in RELEASES:
            with self.subTest(release=release):
                self.run_c_examples(release, HEADERS)

    def test_c_binaries_work_without_recompiling(self) -> None:
        self.assertTrue(STABLE_ABI)
        for release in STABLE_ABI:
            with self.subTest(release=release):
                headers = self.trees[release] / "libxce/include"
                self.run_c_examples(release, headers)
                self.compile(session.HERE / "layout.c", headers)
                self.assertEqual(self.succeed("./program $XCE_MASTERS"), "ok\n")

    def test_python_example_of_0_3_works_with_every_releases_package_and_todays(self) -> None:
        readme = (self.trees["0.3"] / "python/README.md").read_text()
        example = readme.split("```python\n")[1].split("```")[0]
        (self.cluster.directory / "futures.py").write_text(example)
        (self.cluster.directory / "Makefile").write_text("test:\n")
        for tree in [*(self.trees[release] for release in STABLE_ABI), ROOT]:
            with self.subTest(package=tree.name):
                said = self.succeed(f"PYTHONPATH={tree}/python python3 -B futures.py")
                self.assertRegex(said, r"^1024\n11\n\d+ 0\n$")


if __name__ == "__main__":
    unittest.main()
