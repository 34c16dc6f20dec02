#!/usr/bin/env -S python3 -B
"""The calls that share a job do not affect each other."""

import functools
import os
import signal
import sys
import time
import unittest

from fixture import TIMEOUT_S, ClusterTest, wait_until, xce

STATE = """
    import os, random
    count, seen, generator = 0, {"items": []}, random.Random()
    class Counter:
        total = 0
    counter = Counter()
    def variable(_):
        global count
        count += 1
        return count
    def nested(x): seen["items"].append(x); return len(seen["items"])
    def of_class(_): Counter.total += 1; return Counter.total
    def of_instance(_): counter.total += 1; return counter.total
    def default(x, memo=[]): memo.append(x); return len(memo)
    def make():
        calls = 0
        def count():
            nonlocal calls
            calls += 1
            return calls
        return count
    counting = make()
    def closure(_): return counting()
    def clean(_): return os.getpid(), generator.random(), Counter()
"""


class IsolationTest(ClusterTest):
    def test_each_call_has_its_own_function_arguments_and_result(self):
        def trial(config, items, seed):
            config["seed"] = seed
            items.append(seed)
            return config, items

        function = functools.partial(trial, {})
        for chunksize in (None, 300):
            results = self.executor().map(function, [[]] * 300, range(300), chunksize=chunksize)
            self.assertEqual(list(results), [({"seed": n}, [n]) for n in range(300)])

    def test_costly_copies_are_reported(self):
        function, executor = functools.partial(max, bytes(1 << 20)), self.executor(hold=True)
        with self.assertLogs("xce") as logs:
            executor.map(function, [b""] * 20_000, isolate=False)
            executor.map(function, [b""] * 20_000)
        self.assertEqual(["isolate=False" in line for line in logs.output], [True])

    def test_repeated_large_argument_is_stored_once_per_job_and_copied_for_each_call(self):
        def work(n, buffer, numbers, other):
            buffer[0] += 1
            numbers.append(n)
            return buffer[0], len(buffer), sum(numbers), other[-1]

        buffer, numbers = bytearray(1 << 20), list(range(100_000))
        others = [bytes([n // 10]) * 100_000 for n in range(20)]
        executor = self.executor(hold=True)
        jobs = executor.map_futures(
            work, range(20), [buffer] * 20, [numbers] * 20, others, chunksize=20
        )
        self.assertLess(sum(file.stat().st_size for file in self.stored()), 4 << 20)
        self.cluster.xce("release", jobs[0].id)
        expected = [(1, 1 << 20, sum(numbers) + n, n // 10) for n in range(20)]
        self.assertEqual([job.result(TIMEOUT_S) for job in jobs], expected)

    def test_each_call_has_its_own_script_and_process_settings(self):
        said = self.script("""
            import os, sys, xce
            SEEN = []
            class Tally:
                pass
            def change(item):
                SEEN.append(1)
                Tally.calls = getattr(Tally, "calls", 0) + 1
                found = len(SEEN), Tally.calls, os.getenv("SET"), os.getcwd(), os.umask(0o7)
                os.environ["SET"] = "1"
                os.chdir("/")
                sys.path.append("added")
                return *found, sys.path.count("added"), type(item) is Tally, os.getpid()
            first, *others = xce.Executor().map(change, [Tally()] * 3, chunksize=3)
            print(others == [first, first], first[:3], first[-3:-1])
        """)
        self.assertEqual(said, "True (1, 1, None) (1, True)\n")

    def test_call_that_wraps_or_closes_its_output_harms_no_call(self):
        said = self.script("""
            import io, sys, xce
            def work(how):
                print(how, end=" ")
                if how == "wrap":
                    sys.stdout = io.TextIOWrapper(sys.stdout.buffer, encoding="utf-8")
                if how == "detach":
                    sys.stdout = io.TextIOWrapper(sys.stdout.detach(), encoding="utf-8")
                if how == "close":
                    sys.stdout.close()
                if how == "none":
                    print("unfinished line", end="", file=sys.stderr)
                return how
            ways, pool = "wrap detach close none last".split(), xce.Executor(1)
            print(*pool.map(work, ways, chunksize=5, return_exceptions=True))
            jobs = [pool.submit(work, how) for how in ways]
            print(*(job.exception() or job.output() for job in jobs), sep="|")
        """)
        outputs = "wrap |detach |close |none unfinished line|last "
        self.assertEqual(said.splitlines(), ["wrap detach close none last", outputs])

    def test_call_that_changes_an_own_module_is_followed_by_a_new_interpreter(self):
        self.write("state.py", STATE)
        said = self.script("""
            import state, xce
            def lazy(x):
                import state
                return state.variable(x)
            executor = xce.Executor()
            names = "variable nested of_class of_instance default closure".split()
            for function in [*map(vars(state).get, names), lazy]:
                print(*executor.map(function, range(3), chunksize=3))
            print(*executor.map(state.variable, range(3), chunksize=3, isolate=False))
        """)
        self.assertEqual(said, "1 1 1\n" * 7 + "1 2 3\n")
        self.assertRegex(self.stderr, r"changed state\.count, .* isolate=False")

    def test_other_calls_reuse_the_interpreter_and_draw_different_numbers(self):
        self.write("state.py", STATE)
        self.write("configures.py", "import os; os.environ['BY_IMPORT'] = 'set'")
        said = self.script("""
            import os, state, xce
            def work(x):
                import configures
                return *state.clean(x)[:2], os.environ["BY_IMPORT"]
            for function in (state.clean, work):
                pids, numbers, _ = zip(*xce.Executor().map(function, range(5), chunksize=5))
                print(len(set(pids)), len(set(numbers)))
        """)
        self.assertEqual((said, self.stderr), ("1 5\n1 5\n", ""))

    def test_import_that_follows_a_change_of_the_environment_is_repeated(self):
        self.write("remembers.py", "import os; SEED = os.environ['SEED']")
        said = self.script("""
            import os, xce
            def work(seed):
                os.environ["SEED"] = seed
                import remembers
                return remembers.SEED
            print(*xce.Executor().map(work, "abc", chunksize=3))
        """)
        self.assertEqual(said, "a b c\n")

    def test_map_survives_exceptions_exits_and_crashes(self):
        def work(x):
            actions = {1: lambda: 1 / 0, 3: sys.exit, 5: lambda: os._exit(0), 7: os.abort}
            return actions[x]() if x in actions else x

        for chunksize in (1, 4, 9):
            results = self.executor().map(
                work, range(9), chunksize=chunksize, return_exceptions=True
            )
            found = [each if type(each) is int else type(each).__name__ for each in results]
            expected = [0, "ZeroDivisionError", 2, "SystemExit", 4, "JobFailed", 6, "JobFailed", 8]
            self.assertEqual(found, expected)

    def test_killed_chunk_keeps_its_earlier_results_and_starts_no_more_calls(self):
        def work(path):
            signal.signal(signal.SIGTERM, lambda *_: sys.exit())
            path.touch()
            while path.name == "1":
                time.sleep(0.01)
            return path.name

        paths = [self.scratch / name for name in "012"]
        first, second, third = self.executor().map_futures(work, paths, chunksize=3)
        wait_until("the second call runs", paths[1].exists)
        self.cluster.xce("kill", first.id)
        self.assertEqual(first.result(TIMEOUT_S), "0")
        for job in (second, third):
            self.assertIs(type(job.exception(TIMEOUT_S)), xce.JobFailed)
            self.assertIn("KILLED", str(job.exception()))
        self.assertFalse(paths[2].exists())

    def test_warning_signal_reaches_the_call_once(self):
        def work(_):
            if not marker.exists():
                signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
                marker.touch()
                return signal.sigwait([signal.SIGUSR1])

        for target in ("all", "script"):
            marker = self.scratch / target
            executor = self.executor(warn_signal=signal.SIGUSR1, warn_to=target)
            executor = executor.options(time_limit_s=1000, warn_before_s=10)
            first, second = executor.map_futures(work, range(2), chunksize=2)
            wait_until("the call waits", marker.exists)
            self.cluster.xce("kill", "-s", "USR1", *["--script"] * (target == "script"), first.id)
            self.assertEqual((first.result(TIMEOUT_S), second.result()), (signal.SIGUSR1, None))


if __name__ == "__main__":
    unittest.main()
