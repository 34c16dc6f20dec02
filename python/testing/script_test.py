#!/usr/bin/env -S python3 -B
"""The user's script and modules in a job: names, classes, snapshots and tracebacks."""

import os
import sys
import unittest
from unittest import mock

from fixture import TIMEOUT_S, ClusterTest, xce


class ScriptTest(ClusterTest):
    def test_results_leave_the_scripts_classes_and_functions_alone(self):
        source = """
            import enum, functools, sys, xce
            UNIT = 1
            class Length:
                made = 0
                def __init__(self, value): self.value = value
                def shown(self): return self.value * UNIT
            class Color(enum.Enum):
                RED = 1
            class Wrong(Exception):
                hint = "old"
            def local():
                class Inner:
                    size = 1
                return Inner
            def work(inner):
                class Longer(Length): pass
                return Length(1), Longer(3), Color.RED, functools.partial(local), inner()
            def fail(): raise Wrong()
            Inner = local()
            with xce.Executor(key=sys.argv[1] or None) as executor:
                jobs = executor.submit(work, Inner), executor.submit(fail)
                UNIT, Length.made, Wrong.hint, Inner.size = 1000, 7, "new", 2
            one, three, red, partial, inner = jobs[0].result()
            print(Length(2).shown(), one.shown(), three.shown(), Length.made, Inner.size)
            print(type(one) is Length, red is Color.RED, partial.func is local)
            print(type(inner) is Inner, jobs[1].exception().hint)
        """
        for key in ("", "key"):
            self.assertEqual(
                self.script(source, key), "2000 1000 3000 7 2\nTrue True True\nTrue new\n"
            )

    def test_the_scripts_names_can_be_pickled_in_a_job(self):
        said = self.script("""
            import dataclasses, functools, multiprocessing, pickle, typing, xce
            OFFSET = 1
            Meters = typing.NewType("Meters", int)
            @dataclasses.dataclass
            class Point:
                x: Meters
                @functools.cached_property
                def double(self): return 2 * self.x
            @functools.lru_cache(maxsize=None)
            def fib(n): return n if n < 2 else fib(n - 1) + fib(n - 2)
            def shift(point): return Point(point.x + OFFSET)
            def in_pool(method):
                with multiprocessing.get_context(method).Pool(1) as pool:
                    return pool.map(shift, [Point(1)]), pool.map(fib, [10])
            def again(value): return pickle.loads(pickle.dumps(value)) == value
            with xce.Executor() as executor:  # without a guard: no child runs this script
                print(*executor.map(in_pool, ["fork", "spawn", "forkserver"]), sep="\\n")
                print(*executor.map(again, [Point(1), shift, fib], chunksize=3))
                print(executor.submit(fib, 80).result())
                print(*executor.map(lambda p: [dataclasses.asdict(p), p.double], [Point(4)]))
        """)
        expected = ["([Point(x=2)], [55])"] * 3 + ["True True True", "23416728348467685"]
        self.assertEqual(said.splitlines(), [*expected, "[{'x': 4}, 8]"])

    def test_generic_functions_of_the_script_dispatch_in_a_job(self):
        source = """
            import functools, sys, xce
            class Point: pass
            @functools.singledispatch
            def show(value): return "other"
            @show.register
            def _(value: list): return [show(item) for item in value]
            show.register(Point, lambda value, name=sys.argv[2]: name)
            executor = xce.Executor(key=sys.argv[1] or None)
            job, back = executor.submit(show, [1, [Point()]]), executor.submit(lambda: show)
            print(job.result() == show([1, [Point()]]), back.result() is show)
            print(job.id)
        """
        runs = [self.script(source, key, name) for key, name in zip(["", *"kkk"], "aaba")]
        self.assertEqual({run.splitlines()[0] for run in runs}, {"True True"})
        self.assertEqual(runs[1], runs[3])

    def test_the_scripts_objects_come_back_from_a_chain_of_jobs_as_themselves(self):
        said = self.script("""
            import functools, typing, xce
            class Pair(typing.NamedTuple):
                first: object
                second: int = 2
            @functools.cache
            def cached(): pass
            def same(value): return value
            executor, values = xce.Executor(), [Pair, Pair(1), cached, same]
            back = executor.submit(lambda x: x, executor.submit(list, values)).result()
            print(back == values, executor.submit(lambda: Pair(1)._asdict()).result())
        """)
        self.assertEqual(said, "True {'first': 1, 'second': 2}\n")

    def test_waiting_job_runs_the_modules_as_they_were_submitted(self):
        self.write("tools/__init__.py", "from .core import answer")
        self.write("tools/data.txt", "beside")
        self.write("tools/late.py", "VALUE = 10")
        self.write("plain/space/deep.py", "VALUE = 100")
        self.write("lazy.py", "VALUE = 1000")
        self.write(
            "tools/core.py",
            """
            import pathlib
            def answer():
                from . import late
                import plain.space.deep
                text = pathlib.Path(__file__).with_name("data.txt").read_text()
                return 1 + late.VALUE + plain.space.deep.VALUE, text
            """,
        )
        said = self.script("""
            import os, pathlib, shutil, subprocess, tools, xce
            def both():
                import lazy
                return tools.answer(), lazy.VALUE
            executor, unsaved = xce.Executor(hold=True), xce.Executor(hold=True, snapshot=False)
            jobs = [executor.submit(both), unsaved.submit(both)]
            for name in ("tools/core.py", "tools/late.py", "lazy.py"):
                file = pathlib.Path(name)
                file.write_text(file.read_text().replace("1", "2"))
            jobs.append(executor.submit(both))
            for job in reversed(jobs):
                if job is jobs[0]:
                    shutil.rmtree("plain")
                subprocess.run(["xce", "release", str(job.id)], stdout=subprocess.DEVNULL)
                print(job.result())
        """)
        edited = "((122, 'beside'), 2000)"
        self.assertEqual(said.splitlines(), [edited, edited, "((111, 'beside'), 1000)"])

    def test_snapshot_is_bounded_and_leaves_out_installed_packages(self):
        self.write("big.py", "#" * 2000)
        self.write("target/library.py", "#" * 5000)
        self.write("target/library-1.dist-info/RECORD", "")
        said = self.script("""
            import sys, xce._snapshot
            sys.path.append(sys.path[0] + "/target")
            import json, library
            xce._snapshot.MAX_BYTES = 1000
            print(xce.Executor().submit(abs, -1).result())
            import big
            try: xce.Executor().submit(abs, -1)
            except xce.Error as error: print(error)
            print(xce.Executor(snapshot=False).submit(abs, -2).result())
        """)
        self.assertRegex(said, r"^1\nyour own modules exceed .*/big\.py.*snapshot=False\)\n2\n$")

    def test_tracebacks_show_the_lines_that_ran(self):
        self.write("tools.py", "def invert(x):\n    return 1 / x  # in the module")
        said = self.script("""
            import pathlib, subprocess, tools, xce
            def outer(x):
                return tools.invert(x)  # in the script
            job = xce.Executor(hold=True).submit(outer, 0)
            for name in ("main.py", "tools.py"):
                pathlib.Path(name).write_text("edited\\n" * 9)
            subprocess.run(["xce", "release", str(job.id)], stdout=subprocess.DEVNULL)
            print(job.exception().__cause__, job.output())
        """)
        for text in ('main.py", line 4, in outer', "# in the script", "# in the module"):
            self.assertEqual(said.count(text), 2, said)
        self.assertNotIn("_host_", said)

    def test_module_beside_the_prompt_is_found_from_another_directory(self):
        self.write("tools.py", "def next_one(x): return x + 1")
        self.write("data/there.py", "VALUE = 5")
        said = self.python(
            f"import os, xce; os.chdir({str(self.scratch)!r}); import tools\n"
            "executor = xce.Executor(work_dir='data', snapshot=False)\n"
            "print(executor.submit(tools.next_one, 1).result())\n"
            "print(executor.submit(lambda: __import__('there').VALUE).result())\n"
            "os.chdir('/'); print(xce.Executor().submit(tools.next_one, 2).result())"
        )
        self.assertEqual(said, "2\n5\n3\n")

    def test_coroutine_is_awaited(self):
        async def double(x):
            import asyncio

            await asyncio.sleep(0)
            return 2 * x

        self.assertEqual(list(self.executor().map(double, [1, 2], chunksize=2)), [2, 4])

    def test_sys_exit_is_the_calls_exception(self):
        executor = self.executor()
        for code, exit_code in [(0, 1), (None, 1), (3, 3), ("usage", 1)]:
            job = executor.submit(sys.exit, code)
            error = job.exception(TIMEOUT_S)
            self.assertIsInstance(error, SystemExit)
            self.assertIsInstance(error, xce.JobFailed)
            self.assertEqual(
                (error.code, job.state, error.job.exit_code), (code, "FAILED", exit_code)
            )

    def test_process_that_exits_with_code_0_in_the_function_is_explained(self):
        error = self.executor().submit(os._exit, 0).exception(TIMEOUT_S)
        self.assertIsInstance(error, xce.JobFailed)
        self.assertIn("exited with code 0 before the function returned", str(error))

    def test_call_with_common_types_does_not_import_cloudpickle(self):
        said = self.script("""
            import atexit, collections, datetime, decimal, fractions, pathlib, sys, xce
            def same(value):
                atexit.register(lambda: print("cloudpickle" in sys.modules))
                return value
            common = [1j, range(2), collections.Counter("a"), collections.defaultdict(list, a=[])]
            common += [datetime.datetime.now(datetime.timezone.utc), decimal.Decimal(1)]
            common += [fractions.Fraction(1, 2), pathlib.Path("a")]
            class Counter(collections.Counter): pass
            executor = xce.Executor()
            for value in (common, [Counter("a")]):
                job = executor.submit(same, value)
                types = [*map(type, job.result())] == [*map(type, value)]
                print(job.result() == value and types, job.output(), end="")
            print(executor.submit(same, collections.defaultdict(lambda: 7)).result()["new"])
        """)
        self.assertEqual(said, "True False\nTrue True\n7\n")

    def test_another_version_of_python_is_named(self):
        other = self.scratch / "python"
        other.write_text(
            f"#!/bin/sh\nexec {sys.executable} -c \"import runpy, sys; sys.version = '3.8.1 '; "
            "sys.implementation.cache_tag = 'cpython-38'; runpy.run_path('$1')\"\n"
        )
        other.chmod(0o755)
        wanted = "Python {}.{}".format(*sys.version_info)
        for max_workers in (None, 1):
            with mock.patch.object(sys, "executable", str(other)):
                error = self.executor(max_workers=max_workers).submit(abs, 1).exception(TIMEOUT_S)
            self.assertRegex(str(error), f"is Python 3.8.1 on host n1, but the job needs {wanted}")
        with mock.patch.object(sys, "executable", os.devnull + "-python"):
            error = self.executor().submit(abs, 1).exception(TIMEOUT_S)
        self.assertIn(f"Each host needs {wanted} at /dev/null-python", str(error))


if __name__ == "__main__":
    unittest.main()
