#!/usr/bin/env python3
"""Tests how answers are read and compared, without a cluster."""

import unittest
from unittest import mock

import accepted
import answer
import report
import timelines

RUNS = {"squeue State a": "RUNNING", "process state a.batch": "runs"}


class AnswerTest(unittest.TestCase):
    def test_names_jobs_expands_arrays_and_keeps_every_attempt(self) -> None:
        text = "7_1|REQUEUED\n7_[1-2%1]|PENDING\n"
        self.assertEqual(
            answer.from_table("sacct", ["State"], text, {"7": "a"}),
            {"sacct State a_1": "REQUEUED, PENDING", "sacct State a_2": "PENDING"},
        )

    def test_signals_belong_to_the_latest_event(self) -> None:
        log = "start p 5 A=1\nsignal p SIGHUP\nevent x\nsignal p SIGCONT\n"
        self.assertEqual(answer.from_log(log), ({"signal SIGCONT p": "received"}, {"p": 5}))
        self.assertEqual(list(answer.from_log(log + "signal p SIGTERM")[0]), ["signal SIGTERM p"])

    def test_usage_must_include_every_attempt(self) -> None:
        verdicts = [answer.usage_verdict(used, [(1, 8), (1, 5)]) for used in ("5", "14", "16")]
        self.assertEqual(verdicts, ["less than in sacct", "as in sacct", "more than in sacct"])

    def test_xce_may_not_lose_the_usage_that_slurm_loses(self) -> None:
        slurm = [("bill", {"sreport Used T|": "less than in sacct"})]
        self.assertIn("sreport", report.describe(accepted.expected(slurm), slurm))

    def test_only_a_reason_that_cannot_apply_becomes_priority(self) -> None:
        def reason(event: str, slurm: str, others: answer.Answer) -> str:
            found = others | {"squeue State c_2": "PENDING", "squeue Reason c_2": slurm}
            return accepted.expected([(event, found)])[0][1]["squeue Reason c_2"]

        front = {"squeue State b": "PENDING", "squeue Reason b": "Resources"}
        hosts, throttle = "ReqNodeNotAvail, Reserved for maintenance", "JobArrayTaskLimit"
        self.assertEqual(reason("unreserve", hosts, front), "Priority")
        self.assertEqual(reason("x", throttle, front), "Priority")
        self.assertEqual(reason("reserve Users=a", hosts, front), hosts)
        self.assertEqual(reason("unreserve", hosts, {}), hosts)
        self.assertEqual(reason("x", throttle, front | {"squeue State c_1": "RUNNING"}), throttle)
        self.assertEqual(reason("x", "Dependency", front), "Dependency")

    def test_a_task_that_slurm_loses_has_exactly_one_right_row(self) -> None:
        first, last = accepted.expected([("x", {"squeue State a_2": "PENDING"}), ("y", {})])
        self.assertEqual(first[1]["sacct State a_2"], "PENDING")
        right = {"sacct State a_2": "CANCELLED by 0", "sacct ExitCode a_2": "0:0"}
        self.assertEqual(report.describe([last], [("y", right)]), "")
        for wrong in ({}, right | {"sacct State a_2": "FAILED"}):
            self.assertIn("sacct State", report.describe([last], [("y", wrong)]))

    def test_a_running_job_is_awaited_until_its_script_runs(self) -> None:
        self.assertTrue(answer.is_passing({"squeue State a": "RUNNING"}))
        self.assertFalse(answer.is_passing(RUNS))

    def test_wrong_missing_and_extra_values_are_reported_once(self) -> None:
        expected = [("first", RUNS), ("second", RUNS)]
        self.assertEqual(report.describe(expected, expected), "")
        for wrong in (
            RUNS | {"squeue State a": "PENDING"},
            {"squeue State a": "RUNNING"},
            RUNS | {"signal SIGHUP a.batch": "received"},
        ):
            text = report.describe(expected, [("first", wrong), ("second", wrong)])
            self.assertEqual(text.count("expected"), 1, text)

    def test_a_timeline_that_ends_early_differs(self) -> None:
        self.assertIn("skipped", report.describe([("first", RUNS)], []))


class LastReleaseTest(unittest.TestCase):
    SLURM = [("first", RUNS), ("second", RUNS | {"squeue Reason b": "Priority"})]
    LAST = [("first", RUNS), ("second", RUNS | {"squeue Reason b": "Resources"})]

    def outcome(self, got, again=None, last=LAST):
        def play(cluster, _timelines):
            return {7: last if cluster == ["last"] else again or got}

        with mock.patch("clusters.play", play):
            return timelines.judge({7: self.SLURM}, {7: got}, ["xce"], ["last"])[7][0].name

    def test_the_last_releases_timeline_is_a_known_gap(self) -> None:
        self.assertEqual(self.outcome(self.LAST), "GAP")
        self.assertEqual(self.outcome([("first", {})], last=[("first", {})]), "GAP")

    def test_a_planted_regression_fails_if_it_repeats(self) -> None:
        for got in (
            [self.LAST[0], ("second", RUNS | {"squeue Reason b": "Dependency"})],
            [("first", RUNS | {"signal SIGHUP a.batch": "received"}), self.LAST[1]],
            [("first", {})],
            self.LAST[:1],
        ):
            self.assertEqual(self.outcome(got), "FAILED", got)
            self.assertEqual(self.outcome(got, again=self.LAST), "RACE", got)

    def test_an_event_that_the_last_release_did_not_reach_must_be_as_in_slurm(self) -> None:
        got = [self.LAST[0], ("second", RUNS)]
        self.assertEqual(self.outcome(got, last=[("first", {})]), "FAILED")


if __name__ == "__main__":
    unittest.main()
