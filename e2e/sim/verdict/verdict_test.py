#!/usr/bin/env python3
"""Checks the models in this folder with Spin. Prints the size of each search, and counterexamples.

A claim passes only if the search was exhaustive. A counterexample must contain the event that the
test expects, so that a mistake in the model cannot take its place.
"""

import dataclasses
import re
import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

_MEMORY_LIMIT_MB = 512
_INCOMPLETE = re.compile(r"Search not completed|depth too small|out of memory|MEMLIM")
_VIOLATION = re.compile(r"^pan:1: (assertion violated +!\(|acceptance cycle)", re.MULTILINE)
_EVENT = re.compile(r"^(?!spin:|ltl |pan:|starting |Never )[a-z][a-z_ ]*: .*", re.MULTILINE)


class IncompleteSearch(Exception):
    """The search neither visited every state nor refuted the claim."""


@dataclasses.dataclass(frozen=True)
class Verifier:
    """The compiled verifier of one variant of a model."""

    folder: Path
    model: str
    switches: tuple[str, ...]

    def _run(self, *command: str) -> str:
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise IncompleteSearch(f"{' '.join(command)} failed:\n{done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def _spin(self, *options: str) -> str:
        return self._run("spin", *(f"-D{name}" for name in self.switches), *options, self.model)

    def build(self) -> None:
        for source in Path(__file__).parent.glob("*.pml"):
            shutil.copy(source, self.folder)
        self._spin("-a")
        # A breadth-first search finds the shortest counterexample, but cannot find cycles.
        mode = [] if "LIVENESS" in self.switches else ["-DSAFETY", "-DBFS"]
        limit = f"-DMEMLIM={_MEMORY_LIMIT_MB}"
        self._run("gcc", "-w", "-O0", *mode, "-DNOREDUCE", limit, "-o", "pan", "pan.c")

    def counterexample(self, claim: str, *options: str) -> str | None:
        """Returns the events that refute the claim, or None if it holds in every state."""
        cycles = ["-a"] if "LIVENESS" in self.switches else []
        start = time.monotonic()
        output = self._run("./pan", "-n", "-w20", "-m10000", *cycles, *options, "-N", claim)
        seconds = time.monotonic() - start
        states = re.search(r"(\d+) states, stored", output)
        if states is None or f"never claim         \t+ ({claim})" not in output:
            raise IncompleteSearch(output)
        title = f"{' '.join((self.model, *self.switches))}, {claim}: {states[1]} states"
        if _VIOLATION.search(output):
            events = "\n".join(f"    {e}" for e in _EVENT.findall(self._spin("-t", "-T", "-B")))
            print(f"{title}, {seconds:.2f} s, refuted\n{events}", flush=True)
            return events
        if _INCOMPLETE.search(output) or "errors: 0\n" not in output:
            raise IncompleteSearch(output)
        print(f"{title}, {seconds:.2f} s, holds", flush=True)
        return None


class ModelTest(unittest.TestCase):
    @classmethod
    def build(cls, model: str, *switches: str) -> Verifier:
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        verifier = Verifier(Path(folder), model, switches)
        verifier.build()
        return verifier

    def assert_holds(self, verifier: Verifier, claim: str) -> None:
        self.assertIsNone(verifier.counterexample(claim))

    def assert_refuted(self, verifier: Verifier, claim: str, event: str) -> None:
        self.assertIn(event, verifier.counterexample(claim) or f"{claim} holds")


class VerdictTest(ModelTest):
    model: Verifier
    liveness: Verifier

    @classmethod
    def setUpClass(cls) -> None:
        cls.model = cls.build("verdict.pml")
        cls.liveness = cls.build("verdict.pml", "LIVENESS")

    def test_outcomes_are_right(self) -> None:
        self.assert_holds(self.model, "safety")

    def test_every_stop_gets_an_outcome(self) -> None:
        self.assert_holds(self.liveness, "every_stop_ends")

    def test_good_outcomes_are_reachable(self) -> None:
        model = self.build("verdict.pml", "SET_E", "HEALTHY_FIRST_HOST")
        for claim, event in {
            "never_completes": "srun: returns SUCCEEDED",
            "never_completes_after_order": "orders a stop",
            "never_stops_on_order": "task: is stopped (ORDER)",
            "never_stops_through_srun": "the verdict is STOPPING",
            "never_fails_at_step_limit": "srun: returns FAILED",
        }.items():
            with self.subTest(claim):
                self.assert_refuted(model, claim, event)

    def test_a_script_that_bypasses_srun_can_complete_unfinished(self) -> None:
        self.assert_refuted(self.model, "bypassed_never_completes", "through a pipe")

    def test_a_search_that_reaches_a_limit_fails(self) -> None:
        # -w28 asks for a hash table of 2 GiB.
        for option, error in {"-m10": "depth too small", "-w28": "MEMLIM"}.items():
            for model, claim in ((self.model, "safety"), (self.liveness, "every_stop_ends")):
                with self.subTest(claim, option=option):
                    with self.assertRaisesRegex(IncompleteSearch, error):
                        model.counterexample(claim, option)


class EachRuleIsNeededTest(ModelTest):
    def test_the_shepherd_must_decide(self) -> None:
        model = self.build("verdict.pml", "NO_RULE_1")
        self.assert_refuted(model, "finished_never_runs_again", "orders a stop")

    def test_the_shepherd_must_poll_first(self) -> None:
        model = self.build("verdict.pml", "NO_POLL")
        self.assert_refuted(model, "finished_never_runs_again", "the verdict is STOPPING")

    def test_steps_must_wait_for_the_verdict(self) -> None:
        model = self.build("verdict.pml", "NO_RULE_2")
        self.assert_refuted(model, "unfinished_never_completes", "through a pipe")

    def test_new_steps_must_wait_for_the_verdict(self) -> None:
        model = self.build("verdict.pml", "NO_WAITING")
        self.assert_refuted(model, "unfinished_never_completes", "refuses the step")

    def test_a_stopped_task_must_be_marked(self) -> None:
        model = self.build("verdict.pml", "NO_RULE_3", "SET_E")
        self.assert_refuted(model, "unfinished_never_completes", "srun: returns SUCCEEDED")

    def test_a_missing_end_must_count_as_a_stop(self) -> None:
        model = self.build("verdict.pml", "NO_RULE_4")
        self.assert_refuted(model, "unfinished_never_completes", "has only the step's record")

    def test_a_parent_must_be_killed_first(self) -> None:
        model = self.build("verdict.pml", "NO_RULE_5")
        self.assert_refuted(model, "unfinished_never_completes", "the guard kills srun first")

    def test_a_silent_first_host_must_be_given_up(self) -> None:
        model = self.build("verdict.pml", "LIVENESS", "NO_GIVING_UP")
        self.assert_refuted(model, "every_stop_ends", "the faults cease")


class LeaseTest(ModelTest):
    def test_attempts_never_overlap_and_only_lost_ones_are_killed(self) -> None:
        model = self.build("lease.pml")
        self.assert_holds(model, "attempts_never_overlap")
        self.assert_holds(model, "current_attempt_is_never_killed")
        self.assert_refuted(model, "never_continues", "renews the expired lease")
        self.assert_refuted(model, "never_restarts", "starts the second attempt")
        self.assert_refuted(model, "never_continues_after_restore", "is restored")

    def test_each_rule_is_needed(self) -> None:
        for switch, event in {
            "NO_MARGIN": "gives up the first attempt",
            "NO_JOIN_FIRST": "renews the expired lease",
            "NO_KILL_FIRST": "reads the state",
            "NO_ORDERS_FIRST": "orders the kill",
            "NO_RESTORE_WAIT": "is restored",
        }.items():
            with self.subTest(switch):
                model = self.build("lease.pml", switch)
                self.assert_refuted(model, "attempts_never_overlap", event)


if __name__ == "__main__":
    unittest.main()
