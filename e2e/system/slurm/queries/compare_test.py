#!/usr/bin/env python3
"""The rules accept what must differ, and nothing else."""

import contextlib
import io
import os
import time
import unittest
from unittest import mock

import queries
import recorded
import scene
from compare import Difference, Verdict, compare
from generate import generate
from query import ALL, START_S, Answer, Column, Facts, Query, as_typed

SLURM = Facts(1_800_000_000, "2027-01-15", [0, 2, 5, 6], {"14": "13"})
LATER = Facts(1_800_900_000, "2027-01-25", [1, 4, 8, 9], {"13": "13"})


def kinds(query, slurm, xce):
    verdict = compare(query, Answer(0, slurm, "", SLURM), Answer(0, xce, "", LATER))
    return [difference.kind for difference in verdict.differences]


def table(command, *fields, sorted_by=None):
    columns = tuple(Column(field, 0, "|") for field in fields)
    return Query((command,), columns=columns, header=False, sorted_by=sorted_by)


class Rules(unittest.TestCase):
    def test_a_time_must_be_in_the_same_stage(self):
        query, slurm = table("sacct", "start"), "2027-01-15T13:22:04\n"
        self.assertEqual(kinds(query, slurm, "2027-01-25T13:22:07\n"), [])
        for other in ("2027-01-25T13:22:04", "2027-01-24T13:22:07", "Unknown"):
            self.assertEqual(kinds(query, slurm, other + "\n"), ["sacct start"], other)

    def test_a_generated_time_must_be_exact(self):
        query, slurm = table("sacct", "start"), "2027-01-14T09:30:07\n"
        self.assertEqual(kinds(query, slurm, "2027-01-24T09:30:07\n"), [])
        self.assertEqual(kinds(query, slurm, "2027-01-24T09:30:00\n"), ["sacct start"])

    def test_a_repeated_command_line_must_have_the_date_of_its_own_run(self):
        query = Query(("sacct", "-S", "<-1d %m/%d>", "--json"), form="json")
        answer = '{"meta": {"command": ["sacct", "-S", "01/%d"]}}'
        self.assertEqual(kinds(query, answer.replace("/", "\\/") % 14, answer % 24), [])
        self.assertEqual(kinds(query, answer % 14, answer % 14), ["sacct --json meta.command[]"])

    def test_a_measurement_must_have_its_form(self):
        query, slurm = table("sacct", "usercpu", "elapsed"), "00:00.013|00:00:05\n"
        self.assertEqual(kinds(query, slurm, "00:00.200|00:00:09\n"), [])
        self.assertEqual(kinds(query, slurm, "|00:00:00\n"), ["sacct usercpu", "sacct elapsed"])

    def test_a_fair_share_level_is_any_number(self):
        query, shares = Query(("GET",), form="json"), '{"shares": {"fairshare": {"level": %s}}}'
        self.assertEqual(kinds(query, shares % "0.5", shares % "1.7976931348623157e+308"), [])
        self.assertEqual(len(kinds(query, shares % "0.5", shares % '"inf"')), 1)

    def test_a_value_that_overflows_its_column_is_compared_by_itself(self):
        for command, field, value in (
            ("sacct", "suspended", "00:00:01"),
            ("sshare", "normshares", "8.000000e-01"),
            ("squeue", "reqnodes", "n[1-3]"),
        ):
            columns = (Column(field, 2, " "), Column("user", 3, " "))
            query, slurm = Query((command,), columns=columns, header=False), f"{value} ann \n"
            self.assertEqual(kinds(query, slurm, f"{value} bob \n"), [f"{command} user"])
            self.assertEqual(kinds(query, slurm, slurm.replace("1", "2")), [f"{command} {field}"])

    def test_only_the_ids_of_array_tasks_may_differ(self):
        query = table("squeue", "jobid")
        self.assertEqual(kinds(query, "14\n", "13\n"), [])
        self.assertEqual(kinds(query, "4\n", "5\n"), ["squeue jobid"])

    def test_the_second_array_may_have_a_later_id(self):
        facts = LATER._replace(sweep="17")
        for field, differs in (("arrayjobid", False), ("stepid", False), ("numcpus", True)):
            answers = Answer(0, "16\n", "", SLURM), Answer(0, "17\n", "", facts)
            self.assertEqual(bool(compare(table("squeue", field), *answers).differences), differs)
        words = ("-j16_1,3,16", "/job/16", "-o%16j", "16:00", "for n in 1 16")
        typed = [as_typed(word, facts) for word in words]
        self.assertEqual(typed, ["-j17_1,3,17", "/job/17", *words[2:]])

    def test_only_rows_with_equal_keys_may_swap(self):
        query = table("squeue", "name", "state", sorted_by=("state",))
        self.assertEqual(kinds(query, "a|PD\nb|R\nc|R\n", "a|PD\nc|R\nb|R\n"), [])
        self.assertEqual(kinds(query, "a|PD\nb|R\n", "b|R\na|PD\n"), ["squeue order of rows"])

    def test_padding_and_separators_count(self):
        query = Query(("squeue",), columns=(Column("name", 4, "##"),), header=False)
        self.assertEqual(kinds(query, "ab  ##\n", "  ab##\n"), ["squeue name"])
        self.assertNotEqual(kinds(query, "ab  ##\n", "ab  #\n"), [])

    def test_a_documented_difference_allows_one_answer(self):
        query = Query(("sacct",), columns=(Column(ALL, 0, "|"),))
        self.assertEqual(kinds(query, "AssocID\n4\n", "AssocID\n\n"), [])
        self.assertEqual(kinds(query, "AssocID\n4\n", "AssocID\n7\n"), ["sacct associd"])

    def test_a_missing_key_is_a_difference(self):
        records = Query(("scontrol",), form="records")
        slurm = "NodeName=n4 \n   GresUsed=gpu:1\n   Port=17004\n   \n\n"
        self.assertEqual(kinds(records, slurm, "NodeName=n4\n   GresUsed=gpu:1\n   Port=0\n\n"), [])
        self.assertEqual(kinds(records, slurm, "NodeName=n4\n   Port=0\n\n"), ["scontrol gresused"])
        document = Query(("GET",), form="json")
        found = kinds(document, '{"jobs": [{"a": 1, "b": []}]}', '{"jobs": [{"a": 1}]}')
        self.assertEqual(found, ["GET jobs.b"])

    def test_every_recorded_answer_equals_itself_but_not_an_empty_one(self):
        _, answers = recorded.read()
        self.assertGreater(len(answers), 200)
        for query, answer in answers.items():
            self.assertEqual(compare(query, answer, answer, True).differences, [], str(query))
            if answer.out:
                empty = answer._replace(out="")
                self.assertNotEqual(compare(query, answer, empty, True).differences, [], str(query))

    def test_the_summary_counts_open_and_documented_differences_apart(self):
        wrong = Verdict([Difference("sacct state", "A", "B")], {"not measured"})
        verdicts = dict(enumerate([Verdict([], set()), Verdict([], {"a", "b"}), wrong, wrong]))
        with contextlib.redirect_stdout(io.StringIO()) as out:
            failed = queries.report({seed: generate(seed) for seed in verdicts}, verdicts, {0, 3})
        self.assertEqual(failed, 1)
        summary = [
            "listed in open.txt, but no longer different: 0",
            "4 queries: 1 equal, 1 with only documented differences, "
            "2 with others (1 known and open)",
            "2 passed, 1 failed",
        ]
        self.assertEqual(out.getvalue().splitlines()[-3:], summary)

    def test_reports_have_the_date_of_the_scene_at_every_time_of_day(self):
        def local(moment, after_midnight_s):
            zone = scene.time_zone(moment, after_midnight_s)
            with mock.patch.dict(os.environ, TZ=zone):
                time.tzset()
                return time.strftime("%F %T", time.localtime(moment)).split()

        self.addCleanup(time.tzset)
        for moment in range(SLURM.start, SLURM.start + 86400, 61):
            day, clock = local(moment, START_S)
            self.assertEqual(clock, "13:22:00")
            self.assertEqual(local(moment, 13 * 3600), [day, "13:00:00"])
            self.assertEqual(local(moment, 14 * 3600 - 1), [day, "13:59:59"])

    def test_every_open_seed_is_recorded(self):
        self.assertLessEqual(recorded.open_seeds(), recorded.read()[0].keys())

    def test_a_query_survives_its_encoding(self):
        for query in map(generate, range(500)):
            self.assertEqual(Query.from_json(query.to_json()), query)


class LastRelease(unittest.TestCase):
    QUERY = table("squeue", "name", "state")

    def outcome(self, slurm, last, got, again=None, query=QUERY, code=0):
        def ask(cluster, asked):
            ours = Answer(code, got if again is None else again, "", LATER)
            return dict.fromkeys(asked, Answer(0, last, "", LATER) if cluster == ["last"] else ours)

        answers = {query: Answer(0, slurm, "", SLURM)}, {query: Answer(code, got, "", LATER)}
        with mock.patch("clusters.ask", ask):
            return queries.judge(*answers, ["xce"], ["last"])[query][0].name

    def test_each_value_may_be_slurms_or_the_last_releases(self):
        slurm, last = "a|PD\nb|R\n", "a|CF\nb|CG\n"
        self.assertEqual(self.outcome(slurm, last, last), "GAP")
        self.assertEqual(self.outcome(slurm, last, "a|PD\nb|CG\n"), "GAP")

    def test_a_gap_does_not_hide_a_planted_regression_in_its_column(self):
        slurm, last, got = "a|PD\nb|R\n", "a|CF\nb|R\n", "a|CF\nb|PD\n"
        self.assertEqual(self.outcome(slurm, last, got), "FAILED")
        self.assertEqual(self.outcome(slurm, last, got, again=last), "RACE")

    def test_a_missing_row_does_not_hide_a_planted_regression(self):
        slurm, last = "a|PD\nb|R\nc|R\n", "b|CG\nc|R\n"
        for got in (last, "b|R\nc|R\n", "a|PD\nb|CG\nc|R\n"):
            self.assertEqual(self.outcome(slurm, last, got), "GAP", got)
        for got in ("b|CG\nc|PD\n", "b|CG\n", ""):
            self.assertEqual(self.outcome(slurm, last, got), "FAILED", got)

    def test_a_new_refusal_or_order_fails(self):
        self.assertEqual(self.outcome("", "", "", code=1), "FAILED")
        self.assertEqual(self.outcome("a|R\nb|R\n", "a|R\nb|R\n", "b|R\na|R\n"), "FAILED")
        records, slurm = Query(("scontrol",), form="records"), "A=1 B=2 C=3 D=4\n"
        swapped = "A=1 C=3 B=2 D=4\n"
        self.assertEqual(self.outcome(slurm, slurm, swapped, query=records), "FAILED")
        self.assertEqual(self.outcome(slurm, swapped, swapped, query=records), "GAP")


if __name__ == "__main__":
    unittest.main()
