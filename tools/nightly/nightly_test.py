#!/usr/bin/env -S python3 -B
"""Runs .ci/soak in a tree whose ./dev and programs are stand-ins."""

import contextlib
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

import process
import yaml
from jobs import JOBS
from parts import PARTS

ROOT = Path(__file__).absolute().parents[2]
STAND_IN = """#!/bin/bash
echo "$*" >>calls
case "$*" in
  {cases}
esac
"""
ROOT_PARTS = ["soak-hosts", "slurm-diff", "portable", "debian-11", "debian-13", "mpi", "arm64"]
ROOT_PARTS += ["slurm-queries", "slurm-sequences", "slurm-timelines", "kubernetes"]
ROOT_PARTS += [f"{a}-{b}" for a in ("release", "tsan") for b in ("e2e", "unit")]
ROOT_PARTS += ["asan-clusters", "asan-simulators", "asan-unit"]
PLATFORMS = ["test-host", "portable", "debian-11", "debian-13", "kubernetes", "arm64"]
CHECKER = "bazel-bin/e2e/failover/checker/linearizability_test"
WORKFLOW = yaml.load((ROOT / ".github/workflows/ci.yml").read_text(), yaml.BaseLoader)


class Nightly(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "tools/nightly", self.root / "tools/nightly")
        self.script(".ci/soak", (ROOT / ".ci/soak").read_text())
        self.script("tools/fuzz/run.sh", "#!/bin/sh\necho frame json\n")
        self.script("bin/micromamba", "#!/bin/sh\n")
        for name in "abcde":
            self.script(f"tools/mutants/{name}.patch", "")

    def script(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def soak(self, arguments, cases="", uid=0, **variables):
        return self.shell(f".ci/soak --date 2027-01-31 {arguments}", cases, uid, **variables)

    def shell(self, line, cases="", uid=0, **variables):
        """Returns the exit code. Sets `output`, `total`, `again`, `calls` and `listed`."""
        for name in ("dev", "bazel-bin/e2e/soak/soak"):
            self.script(name, STAND_IN.format(cases=cases))
        self.script(CHECKER, '#!/bin/sh\nexec ./dev history "$XCE_CHECK_SEED"\n')
        (self.root / "calls").write_text("")
        self.script("bin/sitecustomize.py", f"import os; os.geteuid = lambda: {uid}")
        variables["PYTHONPATH"] = str(self.root / "bin")
        done = subprocess.run(
            ["/bin/bash", "-ec", line],
            cwd=self.root,
            env={"PATH": f"{self.root}/bin:{os.environ['PATH']}", **variables},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        self.output = done.stdout
        self.total = done.stdout.rstrip().rpartition("\n")[2]
        self.again = re.findall("^soak: repeat a failure with: (.*)", done.stdout, re.MULTILINE)
        self.calls = (self.root / "calls").read_text().splitlines()
        self.listed = re.findall(r"^(\S+), about \S+ minutes:$", done.stdout, re.MULTILINE)
        return done.returncode

    def commands(self):
        """Returns the name of each command that was called, with its subcommand."""
        return {re.match(r"\S+( [a-z]\w*)?", call)[0] for call in self.calls}

    def parts_of_workflow(self, cron):
        """Runs the workflow's steps for this trigger, and returns the parts of all its jobs."""
        plan, soak = WORKFLOW["jobs"]["plan"], WORKFLOW["jobs"]["soak"]
        steps = {step.get("id"): step for step in plan["steps"] + soak["steps"]}
        self.assertEqual(steps["select"]["env"], {"CRON": "${{ github.event.schedule }}"})
        self.assertEqual(plan["outputs"], {"jobs": "${{ steps.select.outputs.jobs }}"})
        matrix = {"job": "${{ fromJSON(needs.plan.outputs.jobs) }}"}
        self.assertEqual(soak["strategy"], {"fail-fast": "false", "matrix": matrix})
        self.assertEqual(steps["run"]["env"], {"JOB": "${{ matrix.job }}"})
        self.assertNotIn("if", steps["run"] | soak)
        self.script("outputs", "")
        code = self.shell(steps["select"]["run"], CRON=cron, GITHUB_OUTPUT="outputs")
        self.assertEqual(code, 0, self.output)
        parts = []
        for job in json.loads((self.root / "outputs").read_text().removeprefix("jobs=")):
            self.assertEqual(self.shell(f"{steps['run']['run']} --list", JOB=job), 0, self.output)
            parts += self.listed
        return parts

    def test_the_workflow_runs_the_platforms_weekly_and_each_other_part_nightly(self):
        nightly, weekly = (entry["cron"] for entry in WORKFLOW["on"]["schedule"])
        self.assertRegex(nightly, r"^\d+ \d+ \* \* \*$")
        self.assertRegex(weekly, r"^\d+ \d+ \* \* \d$")
        others = [part.name for part in PARTS if part.name not in PLATFORMS]
        self.assertLessEqual({"release-e2e", "release-unit", "builds"}, set(others))
        self.assertCountEqual(self.parts_of_workflow(nightly), others)
        self.assertCountEqual(self.parts_of_workflow(weekly), PLATFORMS)

    def test_a_manual_start_of_the_workflow_runs_each_part_once(self):
        self.assertCountEqual(self.parts_of_workflow(""), [part.name for part in PARTS])

    def test_each_job_is_planned_within_two_hours_from_empty_caches(self):
        for name, job in JOBS.items():
            running = sum(part.fixed_minutes + part.flexible_minutes for part in job.parts)
            self.assertGreater(job.minutes, running, name)
            self.assertLessEqual(job.minutes, 120, name)

    def test_no_arguments_run_the_ha_soak(self):
        self.assertEqual(self.shell(".ci/soak"), 0, self.output)
        expected = {"build", "--minutes", "stress soak", "history", "stress sim"}
        self.assertEqual(self.commands(), expected)
        self.assertRegex("\n".join(self.calls), r"(?m)^--minutes 10 --seed \d+ --tls$")
        self.assertRegex("\n".join(self.calls), r"(?m)^stress soak --hosts --minutes 10 ")

    def test_the_ha_soak_takes_an_hour(self):
        self.soak("--job ha --list")
        self.assertEqual(sum(map(int, re.findall(r"about (\d+) minutes", self.output))), 60)

    def test_a_job_fails_if_it_skips_a_part(self):
        self.assertEqual(self.soak("--job ha", uid=1000), 1)
        self.assertIn("skipped soak-hosts: it needs root", self.output)
        self.assertRegex(self.total, r"^[1-9]\d* passed, 1 failed$")
        self.assertEqual(self.soak("--job debian-11 --minutes 1"), 1)
        self.assertEqual(self.total, "1 passed, 1 failed")

    def test_options_alone_apply_to_all_parts(self):
        for arguments in ("--list", "--minutes 120 --list"):
            self.shell(f".ci/soak {arguments}")
            self.assertCountEqual(self.listed, [part.name for part in PARTS])

    def test_all_runs_every_part_at_its_full_length(self):
        self.soak("--minutes 10000 --list")
        unlimited = self.output
        self.assertEqual(self.soak("all --list"), 0)
        self.assertEqual(self.output, unlimited)

    def test_asan_runs_the_simulators_apart_from_the_other_tests(self):
        self.assertEqual(self.soak("asan-clusters asan-simulators"), 0, self.output)
        self.assertCountEqual(
            [call.split(" -- ")[1] for call in self.calls],
            ["//e2e/... -//e2e/sim/...", "//e2e/sim/..."],
        )

    def test_each_history_has_its_own_seed_and_is_repeated_alone(self):
        self.assertEqual(self.soak("linearizability", "*2027013101) exit 1 ;;"), 1)
        self.assertEqual(self.calls[1:], [f"history {2027013100 + i}" for i in range(18)])
        [again] = self.again
        self.assertIn("--test_env=XCE_CHECK_SEED=2027013101 //e2e/failover/checker:", again)

    def test_a_large_budget_runs_every_part(self):
        self.assertEqual(self.soak("--minutes 1000"), 0, self.output)
        expected = {"build", "--minutes", "history", "test", "bench", "lint"}
        expected |= {f"stress {kind}" for kind in ("sim", "planning", "soak", "fuzz", "mutants")}
        expected |= {f"test {suite}" for suite in ("host", "upgrade", "python", "portable")}
        expected |= {f"test {suite}" for suite in ("mpi", "arm64", "kubernetes")}
        expected |= {"compare slurm", "compare builds"}
        self.assertEqual(self.commands(), expected)
        every_tier = [call.split()[1] for call in self.calls if "cluster system nightly" in call]
        self.assertCountEqual(
            every_tier, ["--config=release", "--config=tsan"] * 2 + ["--config=asan"] * 3
        )
        self.assertEqual(self.total, f"{len(self.calls) - 2} passed, 0 failed")

    def test_the_parts_that_need_root_are_named_to_other_users(self):
        self.assertEqual(self.soak("--minutes 1000", uid=1000), 0, self.output)
        for part in ROOT_PARTS:
            self.assertIn(f"skipped {part}: it needs root", self.output)

    def test_a_named_part_fails_if_it_cannot_run(self):
        self.assertEqual(self.soak("sim soak-hosts", uid=1000), 1, self.output)
        self.assertRegex(self.total, r"^[1-9]\d* passed, 1 failed$")
        self.assertEqual(self.soak("all", uid=1000), 1, self.output)

    def test_each_day_has_other_seeds_and_mutants(self):
        self.soak("sim soak mutants --minutes 10 --list")
        today = set(re.findall("^  (.*(?:--seed|mutants).*)", self.output, re.MULTILINE))
        self.soak("sim soak mutants --minutes 10 --list --date 2027-02-01")
        self.assertEqual(len(today), 4)
        self.assertFalse([line for line in today if line in self.output])
        self.assertEqual(self.calls, [])

    def test_the_fixed_seeds_come_first_on_every_day(self):
        for day in (1, 2):
            self.soak(f"sim fixed-seeds --minutes 30 --list --date 2027-03-0{day}")
            self.assertLess(
                self.output.index("XCE_ALL_SEEDS"), self.output.index("./dev stress sim")
            )

    def test_a_small_budget_rotates_and_names_what_it_skips(self):
        parts = [part.name for part in PARTS if part.name not in ROOT_PARTS]
        started = set()
        for day in range(1, len(parts) + 1):
            self.soak(f"{' '.join(parts)} --minutes 1 --date 2027-03-{day:02}")
            skipped = re.findall(r"^soak: skipped (\S+): it needs about", self.output, re.MULTILINE)
            [ran] = set(parts) - set(skipped)
            started.add(ran)
        self.assertEqual(started, set(parts))

    def test_the_budget_stops_a_command_and_its_children(self):
        began = time.monotonic()
        self.soak("sim --minutes 0.05", "*sim*) sleep 600 & echo $! >child; wait ;;")
        self.assertLess(time.monotonic() - began, 60)
        self.assertIn("skipped the rest of sim: the budget ended", self.output)
        self.assertEqual(self.total, "0 passed, 0 failed")
        stat = Path("/proc", (self.root / "child").read_text().strip(), "stat")
        self.assertTrue(not stat.exists() or stat.read_text().split()[2] == "Z")

    def test_a_child_may_clean_up_after_its_stopped_parent_has_ended(self):
        # Like Bazel's client, which must cancel the command in its server.
        self.script("client", "#!/bin/sh\ntrap 'sleep 0.2; touch clean' TERM\nsleep 600 & wait\n")
        self.script("parent", "#!/bin/sh\n./client; true\n")
        with contextlib.chdir(self.root):
            codes = process.run_all({Path("log"): "./parent"}, limit_s=3, grace_s=10)
        self.assertEqual(codes, {Path("log"): None})
        self.assertTrue((self.root / "clean").exists())

    def test_each_failure_has_the_command_that_repeats_it(self):
        cases = """
          "stress sim"*) echo "  again: ./dev stress sim --seeds 1 --seed 7 --trace"
                echo "  again: ./dev stress sim --seeds 1 --seed 7 --trace --events 1"; exit 1 ;;
          *tsan*) printf '//e2e:a_test: FAILED\\n//b:b_test: 2 skipped\\n9 passed, 1 failed\\n' ;;
          *mutants*) printf 'a  caught x\\nb  SURVIVED not seen\\nc  BROKEN stale\\n'; exit 1 ;;
          "test host") printf 'FAILED reboot (3 s): no\\n4 passed, 1 failed\\n'; exit 1 ;;
          *"fuzz json"*) exit 1 ;;
        """
        self.assertEqual(self.soak("sim tsan-e2e mutants test-host fuzz", cases), 1)
        expected = [
            "./dev stress sim --seeds 1 --seed 7 --trace",
            "./dev test --config=tsan //e2e:a_test",
            "./dev stress mutants b",
            "./dev stress mutants c",
            "./dev test host reboot",
            "./dev stress fuzz json --seconds 600 --seed 20270131 --keep soak-evidence",
        ]
        self.assertCountEqual(self.again, expected)
        self.assertEqual(self.total, "14 passed, 6 failed")

    def test_a_fuzz_failure_is_repeated_with_its_input_from_the_evidence(self):
        cases = (
            '*"fuzz json"*) echo "again: ./dev stress fuzz json --input ${9@Q}/crash"; exit 1 ;;'
        )
        self.assertEqual(self.soak("fuzz", cases, XCE_SOAK_EVIDENCE="my logs"), 1)
        self.assertEqual(
            self.calls[0], "stress fuzz frame --seconds 600 --seed 20270131 --keep my logs"
        )
        self.assertEqual(self.again, ["./dev stress fuzz json --input 'my logs'/crash"])
        self.assertEqual(self.total, "1 passed, 1 failed")

    def test_a_command_that_checks_nothing_or_cannot_build_fails(self):
        self.soak("test-host soak", "*host) echo 0 passed, 0 failed ;; build*) exit 1 ;;")
        self.assertEqual(self.total, "0 passed, 2 failed")
        self.assertEqual(len(self.calls), 2, "no cluster was started")

    def test_the_variables_configure_the_clusters(self):
        cases = '*"--seed 6"*) mkdir left; echo "soak: logs, and more are kept in left"; exit 1 ;;'
        variables = {"MINUTES": "0.5", "CLUSTERS": "3", "SEED": "5", "EVIDENCE": "e", "HOST": "no"}
        self.soak("soak test-host", cases, **{f"XCE_SOAK_{k}": v for k, v in variables.items()})
        clusters = [f"--minutes 0.5 --seed {seed}" for seed in ("5", "6 --tls", "7")]
        self.assertCountEqual(self.calls, ["build --config=release //e2e/soak", *clusters])
        self.assertEqual(self.again, ["./dev stress soak --minutes 0.5 --seed 6 --tls"])
        self.assertTrue((self.root / "e/seed-6").is_dir())
        self.assertEqual(self.total, "2 passed, 1 failed")

    def test_upgrades_have_their_own_seeds_and_keep_the_logs_of_a_failure(self):
        cases = """*2027013101) mkdir left; echo "upgrade: logs, and more are kept in left"
          echo 14 passed, 2 failed; exit 1 ;;"""
        self.assertEqual(self.soak("upgrade --minutes 22", cases), 1)
        runs = ["test upgrade --seed 2027013100", "test upgrade --seed 2027013101"]
        self.assertEqual(self.calls, runs)
        self.assertEqual(self.again, [f"./dev {runs[1]}"])
        self.assertTrue((self.root / "soak-evidence/upgrade-2027013101").is_dir())
        self.assertEqual(self.total, "15 passed, 2 failed")

    def test_python_runs_on_its_oldest_and_newest_version(self):
        cases = "*3.15) echo FAILED 3.15 keys_test; echo 10 passed, 1 failed; exit 1 ;;"
        self.assertEqual(self.soak("python", cases), 1)
        self.assertEqual(self.calls, ["test python 3.9", "test python 3.15"])
        self.assertEqual(self.again, ["./dev test python 3.15 keys_test"])

    def test_a_regression_against_slurm_is_repeated_alone_but_a_known_gap_is_not(self):
        lines = "known gap seed 5: a\\nrace seed 6: b\\nFAILED seed 7: c\\n2 passed, 1 failed\\n"
        cases = f"*) printf '{lines}'; exit 1 ;;"
        parts = "slurm-diff slurm-queries slurm-sequences slurm-timelines"
        self.assertEqual(self.soak(parts, cases), 1)
        kinds = ("seeds", "queries", "sequences", "timelines")
        self.assertCountEqual(self.again, [f"./dev compare slurm --{k} 1 --seed 7" for k in kinds])

    def test_a_seed_on_which_the_builds_differ_is_repeated_alone(self):
        cases = "*) echo 'FAILED seed 7: the builds differ'; echo 1 passed, 1 failed; exit 1 ;;"
        self.assertEqual(self.soak("builds", cases), 1)
        self.assertEqual(self.again, ["./dev compare builds --seeds 1 --seed 7"])

    def test_invalid_settings_are_refused(self):
        for arguments, variables, cause in [
            ("nonsense", {}, "no part 'nonsense'"),
            ("--job nonsense", {}, "invalid choice: 'nonsense'"),
            ("--job ha sim", {}, "either --job or parts"),
            ("--print-jobs weekly", {}, "takes no other arguments"),  # there is also --date
            ("--minutes nan", {}, "the budget must be"),
            ("", {"XCE_SOAK_TLS": "maybe"}, "XCE_SOAK_TLS must be"),
            ("", {"XCE_SOAK_CLUSTERS": "0"}, "XCE_SOAK_CLUSTERS must be"),
        ]:
            self.assertEqual(self.soak(arguments, **variables), 2)
            self.assertIn(cause, self.output)
            self.assertEqual(self.calls, [])


if __name__ == "__main__":
    unittest.main()
