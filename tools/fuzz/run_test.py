#!/usr/bin/env -S python3 -B
"""Runs ./dev stress fuzz in a tree whose Bazel, Go and fuzzer are stand-ins."""

import re
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).absolute().parents[2]
# Both fuzzers find the input "bad", and fail when they replay it.
LIBFUZZER = """#!/bin/bash
echo "$*" >calls
for a; do case $a in -artifact_prefix=*) echo bad >"${a#*=}crash-1"; exit 1 ;; esac; done
! grep -q bad "${!#}"
"""
GO = """#!/bin/bash
case $* in
  *-fuzz=*) mkdir -p testdata/fuzz/FuzzFile; echo bad >testdata/fuzz/FuzzFile/1
    echo "    Failing input written to testdata/fuzz/FuzzFile/1"; exit 1 ;;
  *) pattern=${!#}; ! grep -q bad "testdata/fuzz/$(tr -d '^$' <<<"${pattern#-run=}")" ;;
esac
"""
TARGETS = ("frame", "FuzzFile")


class Fuzz(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in {
            "dev": (ROOT / "dev").read_text(),
            "tools/fuzz/run.sh": (ROOT / "tools/fuzz/run.sh").read_text(),
            ".setup/variables.sh": f"export XCE_GO={self.root}/bin/go\n",
            "tools/setup.sh": "#!/bin/sh\n",
            "bin/bazel": "#!/bin/sh\n",
            "bin/go": GO,
            "bazel-bin/fuzz/frame_fuzzer": LIBFUZZER,
            "bazel-bin/libxce/abi/libxce.so.0": "",
            "fuzz/BUILD.bazel": 'xce_fuzz_target(\n    name = "frame",\n)\n',
            "apiserver/config/fuzz_test.go": "func FuzzFile(f *testing.F) {\n",
            "elsewhere/good": "good",
            "elsewhere/bad": "bad",
        }.items():
            path = self.root / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            path.chmod(0o755)

    def fuzz(self, arguments: str, folder: str = ".") -> int:
        """Returns the exit code. Sets `output` and `again`."""
        done = subprocess.run(
            [str(self.root / "dev"), "stress", "fuzz", *shlex.split(arguments)],
            cwd=self.root / folder,
            env={"PATH": f"{self.root}/bin:/usr/bin:/bin", "HOME": str(self.root)},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        self.output = done.stdout
        self.again = re.findall(r"^again: \./dev stress fuzz (.*)", done.stdout, re.MULTILINE)
        return done.returncode

    def test_a_failing_input_is_kept_and_the_printed_command_replays_it(self) -> None:
        for target in TARGETS:
            self.assertEqual(self.fuzz(f"{target} --keep 'my logs'", "elsewhere"), 1)
            [kept] = (self.root / "elsewhere/my logs").glob(f"{target}-*")
            [again] = self.again
            self.assertEqual(shlex.split(again)[-1], str(kept.relative_to(self.root)))
            self.assertEqual(self.fuzz(again), 1, self.output)
            kept.write_text("good")
            self.assertEqual(self.fuzz(again), 0, self.output)
        self.assertEqual(list(self.root.glob("apiserver/config/testdata/fuzz/*/*")), [])

    def test_each_target_runs_and_keeps_its_input_in_the_cache_by_default(self) -> None:
        self.assertEqual(self.fuzz("all"), 1)
        self.assertEqual(len(list(self.root.glob(".cache/xce/fuzz/*-1"))), len(TARGETS))

    def test_a_relative_input_is_found_in_the_callers_folder(self) -> None:
        for target in TARGETS:
            self.assertEqual(self.fuzz(f"{target} --input good", "elsewhere"), 0, self.output)
            self.assertEqual(self.fuzz(f"{target} --input=bad", "elsewhere"), 1, self.output)

    def test_libfuzzer_gets_the_seed(self) -> None:
        self.fuzz("frame --seed 20270131")
        self.assertIn("-seed=20270131", (self.root / "calls").read_text().split())

    def test_invalid_arguments_are_refused(self) -> None:
        for arguments, cause in [
            ("frame --input missing", "there is no file"),
            ("frame --input elsewhere", "there is no file"),
            ("all --input elsewhere/bad", "needs one target"),
            ("frame --input", "needs a value"),
            ("frame --input elsewhere/good --seconds 5", "--seconds cannot be used with --input"),
            ("frame --seed=0 --input elsewhere/good", "--seed cannot be used with --input"),
            ("frame --input elsewhere/good --keep logs", "--keep cannot be used with --input"),
            ("frame --seed x", "--seed must be"),
            ("frame --other=1", "there is no option"),
        ]:
            self.assertEqual(self.fuzz(arguments), 2)
            self.assertIn(cause, self.output)


if __name__ == "__main__":
    unittest.main()
