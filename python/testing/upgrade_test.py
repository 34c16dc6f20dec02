#!/usr/bin/env -S python3 -B
"""A keyed run that began with the package of an earlier release resumes with today's."""

import sys
import tempfile
import unittest
from pathlib import Path

from cluster import ROOT
from fixture import ClusterTest

sys.path.append(str(ROOT / "e2e/releases/compat"))
import history

OLD = {}  # the environment that selects the package of 0.4
OF_0_5 = {}
OF_0_7 = {}
SWEEP = """
    import os, sys, xce
    class Square:
        def __init__(self, x): self.value = x * x
    def square(x):
        with open("ran", "a") as ran:
            print(x, file=ran)
        return Square(1 // (x != 7) * x)
    executor = xce.Executor(key="sweep")
    done = executor.map(square, range(4), chunksize=2)
    failing = executor.map(square, [6, 7, 8], chunksize=3)
    command = executor.run(["sh", "-c", "echo 9 >> ran"])
    held = executor.options(hold=True).submit(square, 5)
    print([(each.value, type(each) is Square) for each in done], command.result(), held.id)
    try:
        print(next(failing).value, end=" "); next(failing)
    except ZeroDivisionError:
        print("raised")
    if sys.argv[1:]:
        after = executor.submit(getattr, held, "value")
        os.system(f"xce release {held.id} >&2")
        print(held.result().value, after.result())
    executor.detach()
"""


def setUpModule():
    folder = tempfile.TemporaryDirectory()
    unittest.addModuleCleanup(folder.cleanup)
    for release, env in (("0.4", OLD), ("0.5", OF_0_5), ("0.7", OF_0_7)):
        tree = history.unpack(release, Path(folder.name, release), "python", "VERSION")
        env["PYTHONPATH"] = str(tree / "python")
    # With today's libxce, an array's tasks follow its ID. This changes nothing that 0.4 stores.
    session = Path(OLD["PYTHONPATH"], "xce/_session.py")
    session.write_text(
        session.read_text().replace("indices, first_id)", "indices, first_id + (len(tasks) > 1))")
    )


class UpgradeTest(ClusterTest):
    def ran(self):
        return sorted(map(int, (self.scratch / "ran").read_text().split()))

    def test_finished_failed_and_waiting_jobs_are_reused(self):
        before = self.script(SWEEP, **OLD)
        self.assertIn("(9, True)] 0 ", before)
        self.assertEqual(self.script(SWEEP), before)
        self.assertEqual(self.script(SWEEP, "release"), before + "25 25\n")
        self.assertEqual(self.script(SWEEP), before)
        self.assertEqual(self.ran(), [0, 1, 2, 3, 5, 6, 7, 8, 9])

    def test_calls_are_told_apart_by_the_directory_and_environment_of_their_jobs(self):
        source = """
            import os, sys, xce
            def seed(): return os.environ["seed".upper()]
            with xce.Executor(key="seeds") as executor:
                jobs = []
                for n in sys.argv[1:]:
                    os.makedirs(n, exist_ok=True)
                    jobs.append(executor.options(env={**os.environ, "SEED": n}).submit(seed))
                    jobs.append(executor.run(["sh", "-c", "exit ${PWD##*/}"], work_dir=n))
            print(*(job.result() for job in jobs))
            print(*sorted(job.id for job in jobs[-4:]))
        """
        _, ids = self.script(source, 1, 2, **OLD).splitlines()
        self.assertEqual(self.script(source, 0, 2, 1).splitlines(), ["0 0 2 2 1 1", ids])

    def test_result_is_reused_although_the_script_sets_a_variable_and_the_job_is_unknown(self):
        source = """
            import os, xce
            os.environ["OMP_NUM_THREADS"] = "1"
            with xce.Executor(key="threads") as executor:
                print(executor.submit(os.urandom, 8).result())
        """
        before = self.script(source, **OLD)
        [record] = self.folder.glob("**/job")
        record.write_text("999999")
        self.assertEqual(self.script(source), before)

    def test_results_are_reused_only_for_the_variables_that_the_script_had_set(self):
        source = """
            import os, sys, xce
            with xce.Executor(**{sys.argv[1]: sys.argv[2]}) as executor:
                for seed in sys.argv[3:]:
                    os.environ.update({"SEED": seed} if seed != "None" else {})
                    job = executor.submit(lambda: os.environ.get("seed".upper()))
                    print(job.result(), job.id)
        """
        for key, setting, packages in (
            ("from-0.4", "key", [OLD]),
            ("from-0.4-and-0.7", "key", [OLD, OF_0_7]),
            ("from-0.7", "key", [OF_0_7]),
            ("submitted-by-0.7", "submit_key", [OF_0_7]),
        ):
            with self.subTest(key):
                [before] = {self.script(source, setting, key, 1, 2, **each) for each in packages}
                new, *reused = self.script(source, setting, key, 0, 2, 1).splitlines()
                self.assertEqual((new.split()[0], reused), ("0", before.splitlines()[::-1]))
                if OLD not in packages:  # which did not record the variables
                    self.assertEqual(self.script(source, setting, key, None).split()[0], "None")

    def test_keys_of_each_release_resume(self):
        source = """
            import os, sys, xce
            os.environ["THREADS"] = "1"
            with xce.Executor(key=sys.argv[1]) as executor:
                jobs = [executor.submit(os.urandom, 8), executor.run(["true"])]
                jobs.append(executor.options(env={"A": "1"}, work_dir="/").submit(os.urandom, 8))
            print([(job.id, job.result()) for job in jobs])
        """
        for release, package in (("0.4", OLD), ("0.5", OF_0_5), ("0.7", OF_0_7)):
            before = self.script(source, release, **package)
            self.assertEqual(self.script(source, release), before, release)

    def test_calls_that_were_stored_but_never_submitted_run(self):
        source = """
            import sys, xce
            try:
                with xce.Executor(key="refused", queue=sys.argv[1]) as executor:
                    print(*executor.map(abs, [-1, -2, -3], chunksize=2))
            except xce.Error:
                print("refused")
        """
        self.assertEqual(self.script(source, "none", **OLD), "refused\n")
        self.assertEqual(self.script(source, "default"), "1 2 3\n")


if __name__ == "__main__":
    unittest.main()
