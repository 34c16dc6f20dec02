#!/usr/bin/env -S python3 -B
"""Futures survive the client and the primary."""

import os
import subprocess
import sys
import textwrap
import unittest
from unittest import mock

from fixture import TIMEOUT_S, ClusterTest, wait_until, xce

# Calls from 4 on wait for a gate. Each call records that it ran.
PROGRAM = """
import os, sys, time, xce
scratch, folder = sys.argv[1:]
def square(x):
    with open(scratch + "/ran", "a") as ran:
        print(x, file=ran)
    while x >= 4 and not os.path.exists(scratch + "/gate"):
        time.sleep(0.01)
    return x * x
with xce.Executor(key="squares", folder=folder, name=os.path.basename(scratch)) as executor:
    for result in executor.map(square, range(12), chunksize=2):
        print(result, flush=True)
"""
SQUARES = [f"{x * x}\n" for x in range(12)]


class KeysTest(ClusterTest):
    controllers = 3

    def start_program(self, **env):
        command = [sys.executable, "-c", PROGRAM, self.scratch, self.folder]
        program = subprocess.Popen(
            command, env={**self.cluster.env, **env}, stdout=subprocess.PIPE, text=True
        )
        self.addCleanup(self.cluster.end_jobs)
        self.enterContext(program)
        self.addCleanup(program.kill)
        self.assertEqual([program.stdout.readline() for _ in range(4)], SQUARES[:4])
        return program

    def kill_primary(self):
        primary = self.cluster.primary()
        self.cluster.kill_controller(primary)
        self.addCleanup(self.cluster.start_controller, primary)

    def finish(self, program):
        (self.scratch / "gate").touch()
        self.assertEqual(program.wait(TIMEOUT_S), 0)
        self.assertEqual(program.stdout.readlines(), SQUARES[4:])
        ran = (self.scratch / "ran").read_text().split()
        self.assertEqual(sorted(map(int, ran)), list(range(12)))
        self.assertEqual(self.tasks(self.scratch.name), 6)

    def test_map_survives_the_death_of_the_client_and_the_primary(self):
        self.start_program().kill()
        self.kill_primary()
        self.finish(self.start_program(ANOTHER="environment"))
        self.finish(self.start_program())

    def test_waiting_client_follows_the_new_primary(self):
        program = self.start_program()
        self.kill_primary()
        self.finish(program)

    def test_ctrl_c_exits_and_leaves_the_jobs_running(self):
        program = self.start_program()
        program.send_signal(2)
        self.assertNotEqual(program.wait(TIMEOUT_S), 0)
        self.finish(self.start_program())

    def test_cancel_during_an_outage_kills_the_job_afterwards(self):
        job = self.executor().run(["sleep", "1000"])
        self.wait_until_running(job)
        for number in (1, 2, 3):
            self.cluster.kill_controller(number)
        cancelled = job.cancel()
        for number in (1, 2, 3):
            self.cluster.start_controller(number)
        self.assertTrue(cancelled)
        self.assertEqual(self.client.wait(job.id, TIMEOUT_S).state, "KILLED")

    def test_cluster_without_a_primary_is_told_apart_from_no_cluster(self):
        primary = self.cluster.primary()
        self.addCleanup(self.cluster.primary)
        for number in (primary % 3 + 1, primary):
            self.cluster.kill_controller(number)
            self.addCleanup(self.cluster.start_controller, number)
        with mock.patch.object(xce._connection, "_ELECTION_S", 0.1):
            self.assertRaisesRegex(xce.Error, "has no primary; see", xce.Client)

    def test_client_that_died_before_recording_the_id_finds_the_job(self):
        first = self.executor(key="k", hold=True)
        job = first.submit(os.getpid)
        first.detach()
        [record] = self.folder.glob("*/calls/*/*/job")
        record.unlink()
        with mock.patch.dict(os.environ, {"inherited".upper(): "1"}):  # not named by the script
            second = self.executor(key="k")
            self.assertEqual(second.submit(os.getpid).id, job.id)
        second.detach()
        record.unlink()  # the submit key may expire, so the job records its ID too
        self.cluster.xce("release", job.id)
        self.client.wait(job.id, TIMEOUT_S)
        self.assertEqual(int(record.read_text()), job.id)

    def test_calls_are_matched_by_content_and_repeats_by_order(self):
        with self.executor(key="k") as first:
            jobs = [first.submit(os.urandom, 8), first.submit(os.urandom, 8), first.run(["true"])]
        with self.executor(key="k") as second:
            command, other = second.run(["true"]), second.submit(os.urandom, 9)
            again = [second.submit(os.urandom, 8), second.submit(os.urandom, 8), command]
        self.assertEqual([(j.id, j.result()) for j in again], [(j.id, j.result()) for j in jobs])
        self.assertNotEqual(jobs[0].result(), jobs[1].result())
        self.assertEqual(len(other.result()), 9)
        self.assertNotEqual(self.executor(key="other").submit(os.urandom, 8).id, jobs[0].id)

    def test_calls_that_differ_in_directory_or_environment_are_different_calls(self):
        source = """
            import os, sys, xce
            def where(): return os.path.basename(os.getcwd())
            def hidden(): return os.environ["seed".upper()]
            top = os.getcwd()
            with xce.Executor(key="k") as executor:
                jobs = []
                for n in sys.argv[1:]:
                    os.makedirs(n, exist_ok=True)
                    jobs.append(executor.options(work_dir=n).submit(where))
                    jobs.append(executor.options(env={"SEED": n}).submit(hidden))
                    jobs.append(executor.options(env={**os.environ, "SEED": n}).submit(hidden))
                    jobs.append(executor.run(["sh", "-c", "exit ${PWD##*/}"], work_dir=n))
                    os.chdir(n); os.environ["SEED"] = n
                    jobs += [executor.submit(where), executor.submit(hidden)]
                    os.chdir(top); del os.environ["SEED"]
            print(*(job.result() for job in jobs))
            print(*(job.id for job in jobs[-12:]))
        """
        _, ids = self.script(source, 1, 2, SSH_TTY="a").splitlines()
        again = self.script(source, 0, 1, 2, SSH_TTY="b").splitlines()
        self.assertEqual(again, [" ".join("0" * 6 + "1" * 6 + "2" * 6), ids])
        self.assertEqual(self.stderr, "")

    def test_variable_that_the_script_sets_before_it_creates_the_executor_counts(self):
        self.write("model.py", "import os\ndef train(): return os.environ['seed'.upper()]")
        self.write("library.py", "import os; os.environ['SERVICE'] = str(os.getpid())")
        source = """
            import library, model, os, sys, xce
            for seed in sys.argv[1:]:
                os.environ.update(SEED=seed)
                with xce.Executor(key="k") as executor:
                    job = executor.submit(model.train)
                print(job.result(), job.id)
        """
        first, again = self.script(source, 1, 2), self.script(source, 0, 1, 2)
        self.assertEqual((again.split()[::2], again.split()[2:]), (["0", "1", "2"], first.split()))

    def test_every_variable_that_the_program_sets_counts(self):
        source = """
            import os, sys, xce
            os.environ["SEED"] = sys.argv[2]
            with xce.Executor(**{sys.argv[1]: sys.argv[1]}) as executor:
                job = executor.submit(lambda: os.environ["seed".upper()])
                print(job.result(), job.id)
        """
        for setting in ("key", "submit_key"):
            first, second, third = (self.script(source, setting, seed) for seed in (1, 2, 1))
            self.assertEqual((first.split()[0], second.split()[0], third), ("1", "2", first))

    def test_explicit_environment_counts_in_every_run(self):
        source = """
            import os, sys, xce
            os.environ["SEED"] = sys.argv[1]
            with xce.Executor(key="k", env=dict(os.environ)) as executor:
                print(executor.submit(lambda: os.environ["seed".upper()]).result())
        """
        self.assertEqual([self.script(source, 1), self.script(source, 2)], ["1\n", "2\n"])

    def test_explicit_environment_never_gets_the_result_of_other_inherited_variables(self):
        source = """
            import os, sys, xce
            settings = {sys.argv[1]: sys.argv[1]}
            if sys.argv[2:]:
                os.environ["SEED"] = sys.argv[2]
            else:
                settings["env"] = dict(os.environ)
            with xce.Executor(**settings) as executor:
                job = executor.submit(lambda: os.environ.get("seed".upper()))
                print(job.result(), job.id)
        """
        for setting in ("key", "submit_key"):
            self.assertEqual(self.script(source, setting, 1).split()[0], "1")
            explicit = self.script(source, setting)
            self.assertEqual(explicit.split()[0], "None")
            self.assertEqual(self.script(source, setting), explicit)

    def test_batch_with_the_name_that_release_0_5_gave_it_is_found(self):
        source = """
            import dataclasses, functools, os, sys, xce._fingerprint
            os.environ["THREADS"] = "1"
            if sys.argv[1:]:  # 0.5 hashed line numbers
                rules = xce._fingerprint._Rules
                xce._fingerprint._Rules = functools.partial(rules, with_lines=True)
            @dataclasses.dataclass
            class Config:
                rate: float = 0.1
            with xce.Executor(key="k") as executor:
                print(executor.submit(lambda _: os.urandom(8), Config()).result())
        """
        self.assertEqual(self.script(source, "0.5"), self.script(source))

    def test_inherited_variable_counts_if_the_call_names_it_and_is_reported_otherwise(self):
        source = """
            import os, xce
            OTHER = 5
            with xce.Executor(key="k") as executor:
                seed = executor.submit(lambda: [os.environ["SEED"], OTHER])
                command = executor.run(["sh", "-c", "exit $SEED"])
            print(seed.result()[0], command.result(), seed.id)
        """
        first = self.script(source, SEED="1", OTHER="a")
        self.assertEqual(self.script(source, SEED="2", OTHER="a").split()[:2], ["2", "2"])
        self.assertEqual(self.script(source, SEED="1", OTHER="b"), first)
        self.assertIn("other values of OTHER", self.stderr)

    def test_program_that_restarts_as_a_job_with_another_tmpdir_finds_its_jobs(self):
        source = """
            import xce
            with xce.Executor(key="k") as executor:
                print(executor.run(["sh", "-c", "test -d $TMPDIR"]).id)
        """
        first, second = (
            self.script(source, TMPDIR=path, XCE_DEFAULT_OF_TMPDIR=path)
            for path in (str(self.scratch), f"{self.scratch}/.")
        )
        self.assertEqual(second, first)

    def test_identical_calls_prefer_the_job_with_their_own_settings(self):
        def run(*counts):
            with self.executor(key="k") as executor:
                jobs = [executor.options(cpus=n).submit(os.getenv, "XCE_CPUS") for n in counts]
            return [job.result() for job in jobs]

        self.assertEqual([run(1, 2), run(2, 1)], [["1", "2"], ["2", "1"]])

    def test_results_of_an_earlier_run_are_instances_of_this_runs_classes(self):
        source = textwrap.dedent("""
            import xce
            class Point: pass
            class Wrong(Exception): pass
            def fail(): raise Wrong()
            with xce.Executor(key="classes") as executor:
                point, failed = executor.submit(Point), executor.submit(fail)
                new = executor.submit(lambda: type("Unknown", (), {"x": 5})())
            print(type(point.result()) is Point, type(failed.exception()) is Wrong, new.result().x)
        """)
        self.assertEqual([self.python(source), self.python(source)], ["True True 5\n"] * 2)

    def test_result_of_a_module_that_was_edited_since_is_reused_only_on_request(self):
        source = """
            import sys, xce
            def area(side):
                import geometry
                return geometry.area(side)
            try:
                with xce.Executor(key=sys.argv[1], reuse_edited=len(sys.argv) > 2) as executor:
                    print(executor.submit(area, 5).result(), *executor.map(area, [1, 3]))
            except xce.Error as error:
                print(error)
        """
        self.write("geometry.py", "from formula import area")
        self.write("formula.py", "def area(side): return side + side")
        self.assertEqual(self.script(source, "k"), "10 2 6\n")
        self.write("formula.py", "def area(side): return side * side")
        self.assertIn(f"edited {self.scratch}/formula.py. Use", self.script(source, "k"))
        self.assertEqual(self.script(source, "k", "reuse"), "10 2 6\n")
        self.assertEqual(self.script(source, "new"), "25 1 9\n")

    def test_failed_job_stays_failed_until_it_is_requeued(self):
        read = (self.scratch / "input").read_text
        job = self.executor(key="k").submit(read)
        self.assertIsInstance(job.exception(TIMEOUT_S), FileNotFoundError)
        (self.scratch / "input").write_text("here")
        self.assertRaises(FileNotFoundError, self.executor(key="k").submit(read).result, TIMEOUT_S)
        self.cluster.xce("requeue", job.id)
        self.assertEqual(self.executor(key="k").submit(read).result(TIMEOUT_S), "here")

    def test_forget_deletes_the_results(self):
        executor = self.executor(key="k")
        job = executor.submit(pow, 2, 5)
        wait_until("it is done", job.done)
        self.assertEqual({file.name for file in self.stored()}, {"manifest", "job", "0.result"})
        executor.forget()
        self.assertEqual(self.stored(), [])
        self.assertNotEqual(self.executor(key="k").submit(pow, 2, 5).id, job.id)


class FingerprintTest(unittest.TestCase):
    SOURCE = """
        import abc, collections, dataclasses, enum, functools, math, sys
        from xce._fingerprint import fingerprint
        SCALE = 2
        class Color(enum.Enum):
            RED = 1
        @dataclasses.dataclass
        class Point(abc.ABC):
            x: int
            LIMITS = collections.namedtuple("Limits", "low high")(0, 10)
            def double(self): return self.x * 2
            y = property(None, lambda self, value: exec('self.x = value'))
        def helper(n): return helper(n - 1) if n else SCALE
        helper.depth = 3
        @functools.lru_cache
        def cached(n): return n + 1
        def outer(offset):
            return lambda p, unit=1: cached(helper(3)) * math.e + offset + (p in {"a", "b", "c"})
        def scaled(factor):
            return functools.wraps(functools.reduce)(lambda: factor)
        cycle = [{"red", "green", "blue"}]
        cycle.append(cycle)
        call = functools.partial(outer(5), Point(7)), Color.RED, cycle[0], scaled(4)
        print(fingerprint(call), fingerprint((call, cycle)))
    """

    def fingerprints(self, source, seed="1"):
        env = {"PYTHONPATH": os.path.dirname(xce.__path__[0]), "PYTHONHASHSEED": seed}
        command = [sys.executable, "-B", "-c", textwrap.dedent(source)]
        return subprocess.check_output(command, env=env, text=True).split()

    def test_is_the_same_in_another_process_and_after_moving_the_code(self):
        moved = "\n\n        # a comment" + self.SOURCE
        self.assertEqual(self.fingerprints(self.SOURCE), self.fingerprints(moved, seed="2"))

    def test_classes_annotations_and_type_variables_do_not_tie_it_to_lines(self):
        source = """
            import functools, typing
            from xce._fingerprint import fingerprint
            T = typing.TypeVar("T")
            class Box(typing.Generic[T]):
                size: int = 1
                @functools.lru_cache
                def grow(self, by: int) -> int: return by
            class Row(typing.NamedTuple):
                x: int
            def make():
                class Local:
                    y: int = 2
                    def get(self): return self.y
                return Local()
            print(fingerprint(Box()), fingerprint(Row(1)), fingerprint(make))
        """
        original = self.fingerprints(source)
        for lines in (1, 300):
            self.assertEqual(self.fingerprints("\n" * lines + source), original)
        self.assertNotIn(original[2], self.fingerprints(source.replace("int = 2", "int = 3")))

    def test_changes_with_anything_that_the_call_uses(self):
        original = set(self.fingerprints(self.SOURCE))
        for old, new in [
            ("SCALE = 2", "SCALE = 3"),
            ("n - 1", "n - 2"),
            ("outer(5)", "outer(6)"),
            ("unit=1", "unit=2"),
            ("Point(7)", "Point(8)"),
            ("self.x * 2", "self.x + 2"),
            ("(0, 10)", "(0, 11)"),
            ("scaled(4)", "scaled(5)"),
            ("green", "grey"),
            ("RED = 1", "RED = 2"),
            ("helper.depth = 3", "helper.depth = 4"),
            ("return n + 1", "return n + 2"),
            ("lambda p, unit=1", "lambda p, /, unit=1"),
            ("self.x = value", "self.x = -value"),
        ]:
            with self.subTest(new):
                self.assertFalse(original & set(self.fingerprints(self.SOURCE.replace(old, new))))


if __name__ == "__main__":
    unittest.main()
