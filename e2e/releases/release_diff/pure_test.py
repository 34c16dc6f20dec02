#!/usr/bin/env python3
"""Tests the generator, the comparison and the shrinker, without a cluster."""

import re
import subprocess
import unittest
from pathlib import Path
from typing import Any

import generate
import observe
import scenario
import turning_points
from compare import differences
from scenario import Command, Restart, Setting
from shrink import shrink

NOW_S = 1_800_000_000  # 2027-01-15 08:00 UTC
THEMES = generate.themes_of("0.6")
SCENARIOS = [generate.generate(seed, THEMES) for seed in range(300)]


def compared(old: list[dict[str, Any]], new: list[dict[str, Any]]) -> list[str]:
    steps: scenario.Scenario = [Command("ann", f"step{i}") for i in range(len(old))]
    return [f"{d.where} {d.what}" for d in differences(steps, old, new)]


class GenerateTest(unittest.TestCase):
    def test_a_seed_decides_the_scenario(self) -> None:
        self.assertEqual(generate.generate(7, THEMES), SCENARIOS[7])
        self.assertEqual(len(set(map(scenario.text_of, SCENARIOS))), len(SCENARIOS))

    def test_the_text_of_a_scenario_replays_it(self) -> None:
        for steps in SCENARIOS:
            self.assertEqual(scenario.parse(scenario.text_of(steps)), steps)

    def test_every_command_is_valid_bash_without_unexpanded_words(self) -> None:
        lines = {s.line for steps in SCENARIOS for s in steps if isinstance(s, Command)}
        subprocess.run(["bash", "-n"], input="\n".join(lines), text=True, check=True)
        self.assertEqual([line for line in lines if re.search(r"<<|@[a-z]", line)], [])

    def test_a_restart_has_commands_on_both_sides(self) -> None:
        for steps in SCENARIOS:
            kinds = "".join(type(step).__name__[0] for step in steps)
            self.assertRegex(kinds, "^[SC]*CCR[CR]*C$")

    def test_only_scenarios_without_xce_config_keep_the_old_clients(self) -> None:
        kept = [scenario.text_of(steps) for steps in SCENARIOS if Restart(clients=False) in steps]
        self.assertGreater(len(kept), 20)
        self.assertEqual([text for text in kept if "xce config" in text], [])

    def test_a_job_is_submitted_before_it_is_named(self) -> None:
        for steps in SCENARIOS:
            bound = set()
            for step in (step for step in steps if isinstance(step, Command)):
                self.assertLessEqual(set(re.findall(r"\$\{(j\d+)", step.line)), bound)
                bound.add(step.variable)

    def test_the_owner_controls_the_same_job(self) -> None:
        base = "= submission\nbob new> submit\n= step\nowner> hold @job\n again> release @same\n"
        steps = generate.generate(1, {"base": generate.parse_theme(base), "other": {}})
        commands = [str(step) for step in steps if isinstance(step, Command)]
        self.assertEqual(commands[:2], ["bob j1> submit", "bob j2> submit"])
        for hold, release in zip(commands[2::2], commands[3::2], strict=True):
            self.assertRegex(hold, r"^bob> hold \$\{j[12]\}$")
            self.assertEqual(release, hold.replace("hold", "release"))

    def test_a_release_gets_no_theme_of_a_later_one(self) -> None:
        self.assertLess(generate.themes_of("0.4").keys(), THEMES.keys())

    def test_invalid_steps_are_refused(self) -> None:
        for line in ("eve> true", "ann tabel> true", "[workers] a = 1", "upgrade"):
            self.assertRaises(ValueError, scenario.parse, line)

    def test_top_level_settings_come_before_the_tables(self) -> None:
        text = scenario.settings_file([Setting("worker", "a = 1"), Setting("", "b = 2")])
        self.assertEqual(text, "b = 2\n[controller]\n[scheduler]\n[worker]\na = 1\n")

    def test_kept_scenarios_are_valid(self) -> None:
        paths = list(Path(__file__).with_name("kept").glob("*/*.txt"))
        self.assertTrue(paths)
        for path in paths:
            self.assertTrue(scenario.parse(path.read_text()))


class ObserveTest(unittest.TestCase):
    def test_times_become_hours_from_now(self) -> None:
        seen = ["2027-01-15T10:00:03.250Z", "2027-01-15 07:59", str(NOW_S + 3600), None]
        self.assertEqual(observe.stable(seen, NOW_S), ["now+2h", "now+0h", "now+1h", None])
        self.assertEqual(observe.stable("2099-01-01T00:00:00", NOW_S), "2099-01-01T00:00:00")

    def test_masks_measurements_but_keeps_their_keys(self) -> None:
        job = {"usage": {"cpu_ms": 3}, "why": "held", "submit_key": "mine"}
        self.assertEqual(observe.stable(job, NOW_S), job | {"usage": {"cpu_ms": "*"}})

    def test_masks_a_hosts_load_but_not_its_allocated_memory(self) -> None:
        host = {"used_memory_mb": 100, "load": {"used_memory_mb": 3646}}
        self.assertEqual(observe.stable(host, NOW_S), host | {"load": "*"})

    def test_reads_cells_that_are_aligned_either_way_or_empty(self) -> None:
        text = "QUEUE  MAX TIME  NOTE\na b        1:00  x\nc                y z\n"
        self.assertEqual(
            observe.table(text),
            {
                "columns": ["QUEUE", "MAX TIME", "NOTE"],
                "rows": [
                    {"QUEUE": "a b", "MAX TIME": "1:00", "NOTE": "x"},
                    {"QUEUE": "c", "MAX TIME": "", "NOTE": "y z"},
                ],
            },
        )

    def test_reads_pairs_json_and_text(self) -> None:
        text = "JobId=1 Name=a b\n   TRES=cpu=1,mem=2\n\nJobId=2\n"
        expected = [{"JobId": "1", "Name": "a b", "TRES": "cpu=1,mem=2"}, {"JobId": "2"}]
        self.assertEqual(observe.output(text, "pairs"), expected)
        self.assertEqual(observe.output('{\n"id": 1}\n', ""), {"id": 1})
        self.assertEqual(observe.output('{"id": 1}\n\n201\n', ""), [{"id": 1}, "", "201"])


class CompareTest(unittest.TestCase):
    def test_new_keys_do_not_count_but_lost_and_changed_ones_do(self) -> None:
        old = [{"output": {"a": 1, "b": 1, "c": 1}}]
        self.assertEqual(compared(old, [{"output": {"a": 1, "b": 1, "c": 1, "d": 1}}]), [])
        self.assertEqual(
            compared(old, [{"output": {"a": "1", "c": True}}]),
            [
                'step0 output.a: 1 -> "1"',
                "step0 output.b: 1 -> (absent)",
                "step0 output.c: 1 -> true",
            ],
        )

    def test_a_new_column_must_come_last(self) -> None:
        def run(text: str) -> list[dict[str, Any]]:
            return [{"output": observe.table(text)}]

        self.assertEqual(compared(run("A|B\n1|2"), run("A|B|C\n1|2|3")), [])
        self.assertEqual(
            compared(run("A|B\n1|2"), run("A|C|B\n1|3|2")),
            ['step0 output.columns: ["A", "B"] -> ["A", "C", "B"]'],
        )
        self.assertEqual(len(compared(run("A|B\n1|2"), run("A|B\n1|2\n3|4"))), 1)

    def test_a_new_resource_or_process_counts(self) -> None:
        old = [{"hosts": {"n1": {"gres": {}}}, "processes": {}}]
        new = [{"hosts": {"n1": {"gres": {"gpu": 1}}}, "processes": {"1": {}}}]
        self.assertEqual(
            compared(old, new),
            ["step0 hosts[].gres[]: (absent) -> 1", "step0 processes[]: (absent) -> {}"],
        )

    def test_a_lasting_difference_is_reported_once(self) -> None:
        old, new = ({"jobs": {"1": {"cpus": cpus}}} for cpus in (1, 2))
        self.assertEqual(compared([old, old], [new, new]), ["step0 jobs[].cpus: 1 -> 2"])

    def test_the_comparison_ends_where_a_state_differs(self) -> None:
        old = {"exit_code": 0, "jobs": {"1": {"state": "RUNNING", "starts": 1}}}
        new = {"exit_code": 1, "jobs": {"1": {"state": "PENDING", "starts": 0}}}
        self.assertEqual(
            compared([old, {"exit_code": 0}], [new, {"exit_code": 2}]),
            ["step0 exit_code: 0 -> 1", 'step0 jobs[].state: "RUNNING" -> "PENDING"'],
        )

    def test_other_hosts_are_a_choice_only_if_they_meet_the_same_constraints(self) -> None:
        def run(host: str, **constraints: str) -> list[dict[str, Any]]:
            keys = ("wanted_hosts", "refused_hosts", "features", "preferred_features", "queue")
            job = dict.fromkeys(keys, "") | constraints | {"hosts": [host]}
            features = {"n1": ["ib"], "n2": ["ib"], "n3": []}
            hosts = {name: {"drained": False, "features": f} for name, f in features.items()}
            return [{"jobs": {"1": job}, "hosts": hosts, "queues": {}, "reservations": {}}]

        for constraints in ({"features": "ib"}, {"refused_hosts": "n[3-4]"}):
            self.assertEqual(
                [compared(run("n1", **constraints), run(h, **constraints)) for h in ("n2", "n3")],
                [
                    ['step0 choice among equal hosts: "n1" -> "n2"'],
                    ['step0 jobs[].hosts[]: "n1" -> "n3"'],
                ],
            )

    def test_only_a_job_outside_a_reservation_may_leave_its_hosts(self) -> None:
        def is_choice(before: str, after: str, reservation: str) -> bool:
            keys = ("wanted_hosts", "refused_hosts", "features", "preferred_features", "queue")
            job = dict.fromkeys(keys, "") | {"reservation": reservation}
            site = {
                "hosts": {name: {"drained": False} for name in ("n1", "n2")},
                "queues": {},
                "reservations": {"exam": {"hosts": ["n1"]}},
            }
            old, new = ([site | {"jobs": {"1": job | {"hosts": [h]}}}] for h in (before, after))
            return "choice" in compared(old, new)[0]

        self.assertTrue(is_choice("n1", "n2", ""))
        self.assertFalse(is_choice("n1", "n2", "exam"))
        self.assertFalse(is_choice("n2", "n1", ""))

    def test_only_a_queues_limit_on_hosts_is_marked(self) -> None:
        def run(most: int, queue: str) -> list[dict[str, Any]]:
            job = {"queue": queue, "max_nodes": most}
            return [{"output": job, "jobs": {"1": job}, "queues": {"low": {"max_nodes": 1}}}]

        for queue, mark in (("low", " from the queue"), ("default", "")):
            self.assertEqual(
                compared(run(1, queue), run(0, queue)),
                [f"step0 {path}.max_nodes{mark}: 1 -> 0" for path in ("output", "jobs[]")],
            )

    def test_only_a_hook_without_the_script_is_marked(self) -> None:
        for name, old, is_marked in (
            ("1.hook.n2", None, True),
            ("1.hook.n2", {"XCE_STEP_ID": "2", "A": "old"}, True),
            ("1.hook.n1", {"A": "old"}, False),
            ("1.1.0.0", {"XCE_STEP_ID": "2", "A": "old"}, False),
        ):
            runs = ([{"processes": {name: x} if x else {}}] for x in (old, {"A": "new"}))
            self.assertEqual("without the script" in compared(*runs)[0], is_marked, name)

    def test_a_state_is_a_named_case_only_for_the_jobs_of_that_case(self) -> None:
        def path(job: dict[str, Any], named: str = "") -> str:
            other = {"why": "reservation", "reservation": named}
            old, new = ([{"jobs": {"1": job | x, "2": other}}] for x in ({}, {"state": "FAILED"}))
            return compared(old, new)[0].partition(":")[0].removeprefix("step0 ")

        killed, waiting = {"state": "KILLED"}, {"state": "PENDING", "why": "none"}
        self.assertEqual(path(killed | {"slurm_variables": True}), "state of a killed Slurm job")
        self.assertEqual(path(killed | {"slurm_variables": False}), "jobs[].state")
        self.assertEqual(path(waiting, "exam"), "unexplained wait behind a job for a reservation")
        self.assertEqual(path(waiting), "jobs[].state")
        self.assertEqual(path(waiting | {"why": "resources"}, "exam"), "jobs[].state")

    def test_only_an_unlimited_job_yields_to_several_that_a_reservation_delays(self) -> None:
        def is_case(delayed: int, change: dict[str, Any]) -> bool:
            jobs = {str(i): {"why": "reservation"} for i in range(delayed)}
            job = {"why": "priority", "slurm_variables": False, "starts": 0} | change
            runs = ([{"jobs": jobs | {"9": job | {"state": s}}}] for s in ("RUNNING", "PENDING"))
            return "unlimited job" in compared(*runs)[0]

        self.assertTrue(is_case(2, {}))
        self.assertFalse(is_case(1, {}))
        self.assertFalse(is_case(2, {"time_limit_s": 60}))
        self.assertFalse(is_case(2, {"why": "resources"}))

    def test_a_dependency_explains_a_wait_only_while_its_job_has_not_ended(self) -> None:
        for state, is_case in (("COMPLETED", True), ("RUNNING", False)):
            job = {"why": "dependency", "dependencies": [{"kind": "afterok", "job_id": 1}]}
            jobs = {
                "1": {"id": 1, "array_id": None, "state": state},
                "2": {"id": 2, "array_id": None, "why": "reservation", "reservation": "exam"},
            }
            runs = ([{"jobs": jobs | {"3": job | {"state": s}}}] for s in ("PENDING", "RUNNING"))
            self.assertEqual("unexplained" in compared(*runs)[0], is_case, state)

    def test_a_reservation_is_a_named_case_only_if_a_slurm_job_names_it(self) -> None:
        def path(slurm: bool, state: str, kept: dict[str, Any]) -> str:
            job = {"state": "PENDING", "reservation": "exam", "slurm_variables": slurm}
            old = {"jobs": {"1": job}, "reservations": {}}
            new = {"jobs": {"1": job | {"state": state}}, "reservations": kept}
            return compared([old], [new])[0].partition(":")[0].removeprefix("step0 ")

        self.assertEqual(path(True, "HELD", {}), "state of a Slurm job whose reservation is gone")
        self.assertEqual(path(False, "HELD", {}), "jobs[].state")
        self.assertEqual(path(True, "PENDING", {"exam": {}}), "reservation that a Slurm job names")
        self.assertEqual(path(False, "PENDING", {"exam": {}}), "reservations[]")

    def test_a_turning_point_needs_its_situation(self) -> None:
        def is_point(job: dict[str, Any], change: dict[str, Any]) -> bool:
            site = {"queues": {"q": {"max_nodes": 1, "max_time_s": 60}}}
            before = {"state": "RUNNING", "queue": "q", "hosts": ["n1"]} | job
            old, new = ([site | {"jobs": {"1": x}}] for x in (before, before | change))
            return "turning point" in compared(old, new)[0]

        held, slurm = {"state": "HELD"}, {"slurm_variables": True}
        card = {"allocations": [{"gres": {"gpu": 1}}]}
        for job, change, other in (
            ({"nodes": 2}, held, {"nodes": 1}),
            (slurm | {"time_limit_s": 61}, held, {"time_limit_s": 60}),
            (slurm | {"time_limit_s": 61}, held, {"slurm_variables": False}),
            (slurm | {"time_limit_s": None}, {"time_limit_s": 60}, {"slurm_variables": False}),
            ({"state": "PENDING", "reservation": "r"}, {"state": "FAILED"}, {"reservation": ""}),
            ({"gres": {"shard": 1}, "allocations": []}, card, {"gres": {}}),
        ):
            self.assertTrue(is_point(job, change), job)
            self.assertFalse(is_point(job | other, change), other)

    def test_each_correction_of_an_order_needs_its_situation(self) -> None:
        def point(job: dict[str, Any], change: dict[str, Any], user: str = "ann") -> str | None:
            before = {"id": 1, "array_id": None, "state": "RUNNING", "queue": "", "hosts": []} | job
            site = {"queues": {"q": {"requeue": True, "max_time_s": 60, "allowed_users": ["bob"]}}}
            old, new = (site | {"jobs": {"1": x}} for x in (before, before | change))
            return turning_points.find(old, new, Command(user, "xce requeue 1"))

        own, plain = {"dependencies": [{"job_id": 1}]}, {"queue": ""}
        step = {"step_of": 7, "state": "FAILED", "exit_code": 143}
        cases: list[tuple[dict[str, Any], ...]] = [
            ({"queue": "q", "requeue": False}, {"requeue": True}, plain),
            ({"queue": "q", "time_limit_s": None}, {"time_limit_s": 60}, plain),
            ({"queue": "q", "state": "PENDING"}, {"state": "FAILED"}, plain),
            ({"admin_hold": True}, {"state": "HELD"}, {"admin_hold": False}),
            ({"nodes": 2, "tasks_per_host": 2, "ntasks": 2}, {"ntasks": 4}, {"nodes": 3}),
            (own, {"dependencies": []}, {"id": 2}),
            ({"priority": 5}, {"priority": 0}, {"priority": -5}),
            (step, {"state": "KILLED"}, {"exit_code": 1}),
        ]
        for job, change, other in cases:
            self.assertIsNotNone(point(job, change), job)
            self.assertIsNone(point(job | other, change), other)
        self.assertIsNone(point({"admin_hold": True}, {"state": "HELD"}, "root"))

    def test_a_keyed_call_is_marked_only_once_per_directory(self) -> None:
        call = """py 'with xce.Executor(key="k") as e: show(e.submit(square, 3).result())'"""
        for lines, is_marked in (([call, f"cd x; {call}"], True), ([call, call], False)):
            steps: scenario.Scenario = [Command("ann", line) for line in lines]
            none: dict[str, Any] = {"jobs": {}}
            [found] = differences(steps, [none, none], [none, {"jobs": {"1": {}}}])
            self.assertEqual("another directory" in found.what, is_marked)

    def test_a_checkpoint_is_marked_only_for_another_user(self) -> None:
        jobs = {"1": {"user": "ann", "checkpoint": "/a"}}
        old, new = ([{"output": {"checkpoint": path}, "jobs": jobs}] for path in ("/a", ""))
        for user in ("ann", "bob", "root"):
            [found] = differences([scenario.Command(user, "xce job 1 --json")], old, new)
            self.assertEqual("of another user" in found.what, user == "bob", user)

    def test_victims_are_a_choice_only_within_a_queue_and_if_both_runs_preempt(self) -> None:
        running = {"state": "RUNNING", "queue": "low"}
        victim = running | {"state": "PENDING", "attempts": [{"stop": "preempted"}]}

        def is_choice(old: list[dict[str, Any]], new: list[dict[str, Any]]) -> bool:
            runs = ([{"jobs": dict(zip("12", jobs, strict=True))}] for jobs in (old, new))
            return "preemptible" in compared(*runs)[0]

        high = {"queue": "high"}
        self.assertTrue(is_choice([running, victim], [victim, running]))
        self.assertFalse(is_choice([running, victim], [running, running]))
        self.assertFalse(is_choice([running | high, victim], [victim | high, running]))

    def test_a_lost_place_is_a_named_case_only_for_a_requeued_job(self) -> None:
        def path(before: str, *, slurm: bool, starts: int = 1) -> str:
            job = {"slurm_variables": slurm, "starts": starts, "why": "resources"}
            old, new = (
                [{"jobs": {"1": job | {"state": state}}} for state in (before, after)]
                for after in ("RUNNING", "PENDING")
            )
            return compared(old, new)[0].partition(":")[0].removeprefix("step1 ")

        self.assertEqual(path("RUNNING", slurm=True), "place of a requeued Slurm job")
        self.assertEqual(
            path("FAILED", slurm=False), "place of a job that was requeued after its end"
        )
        self.assertEqual(path("RUNNING", slurm=False), "jobs[].state")
        self.assertEqual(path("PENDING", slurm=True, starts=0), "jobs[].state")

    def test_only_an_empty_value_or_an_unknown_request_can_become_an_addition(self) -> None:
        for line, old, expected in [
            ("xce undrain 'n[1-2]'", {"exit_code": 3}, True),
            ("xce submit --part", {"exit_code": 2}, True),
            ("xce drain n1", {"exit_code": 4}, False),
            ("xce submit --cpus 9", {"exit_code": 1}, False),
            ("srun job now 3", {"exit_code": 3}, False),
            ("starts top 'a = 1'", {"output": ["refused"]}, True),
            ("starts top 'a = 1'", {"output": ["accepted"]}, False),
            ("xce job 1", {"output": ""}, True),
            ("xce job 1", {"output": "low"}, False),
        ]:
            new = {"exit_code": 0, "output": ["other"]}
            [found] = differences([Command("ann", line)], [old], [new])
            self.assertEqual(found.lacked, expected, (line, old))

    def test_a_run_that_stops_early_differs(self) -> None:
        old = [{"failure": None, "exit_code": 0}] * 2
        self.assertEqual(compared(old, [{"failure": "x"}]), ['step0 failure: null -> "x"'])


class ShrinkTest(unittest.TestCase):
    def test_keeps_only_the_steps_that_matter(self) -> None:
        steps: scenario.Scenario = [Command("ann", str(i)) for i in range(21)]
        needed = [steps[2], Restart(clients=True), steps[17]]
        steps.insert(9, needed[1])
        self.assertEqual(shrink(steps, lambda rest: all(s in rest for s in needed)), needed)


if __name__ == "__main__":
    unittest.main()
