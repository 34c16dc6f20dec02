#!/usr/bin/env python3
"""Tests the rules for accepted differences with Slurm's recorded answers, without a cluster."""

import unittest

import accepted
import compare
import recorded
from case import Case
from generate import generate
from observe import Answer

import model

SLURM = dict(recorded.read())
LIMITS = {"stack": "111", "files": "222"}
# Rule -> a seed, a key, XCE's value, and a plausible wrong one.
EXAMPLES = {
    "steps see the GPUs of --exclusive": (1, "step0.SLURM_GPUS_ON_NODE", "- - 2 2", "2"),
    "--ntasks wins over other task counts": (168, "job.tasks", "1", "2"),
    "uneven CPU counts go to other hosts": (279, "job.SLURM_JOB_CPUS_PER_NODE", "1,2", "3,0"),
    "--gpu-bind always applies": (120, "step1.CUDA_VISIBLE_DEVICES", "1", "0"),
    "a step's options override inherited ones": (50, "step1.tasks", "3", "4"),
    "more jobs are accepted": (104, "job.SLURM_MEM_PER_NODE", "1536", "1024"),
    "an impossible step is refused": (134, "step2.result", "refused", "ok"),
    "a step that shares CPUs shares all": (91, "step1.SLURM_CPUS_ON_NODE", "16", "1"),
    "a job does not inherit the sizes of another": (86, "step0.tasks", "1", "3"),
    "a job gets the time that is left": (105, "states", "COMPLETED/1:00:00", "COMPLETED/45:00"),
    "a step overloads no host": (6210, "step2.result", "refused", "waits"),
    "--mincpus always holds": (381, "step2.tasks", "6", "5"),
    "a value in --export overrides the shell's": (116, "job.FOO", "given", "other"),
    "limits that are not propagated are the host's": (6, "job.files", "222", "64"),
    "TMPDIR is set": (13, "step0.TMPDIR", "/tmp", "/var/tmp"),
    "SLURM_DISTRIBUTION is set": (3, "step1.SLURM_DISTRIBUTION", "block", "cyclic"),
    "a heterogeneous job has the variables of its first part": (
        400050,
        "job.SLURM_NNODES",
        "1",
        "3",
    ),
}


def expected(case: Case) -> tuple[Answer, set[str]]:
    return compare.expected(case, SLURM.__getitem__, LIMITS)


class RulesTest(unittest.TestCase):
    def test_every_rule_has_an_example(self) -> None:
        used = set(accepted.RULES).union(*(expected(case)[1] for case in SLURM))
        self.assertEqual(used, set(EXAMPLES))

    def test_a_rule_accepts_one_value(self) -> None:
        for rule, (seed, key, right, wrong) in EXAMPLES.items():
            with self.subTest(rule):
                answer, rules = expected(generate(seed))
                self.assertIn(rule, rules)
                self.assertEqual(answer[key], right)
                for value in (wrong, "", SLURM[generate(seed)].get(key, "")):
                    self.assertIn(key, compare.differences(answer, answer | {key: value}))

    def test_no_rule_accepts_that_no_task_ran(self) -> None:
        for case, slurm in SLURM.items():
            answer, rules = expected(case)
            if rules or "job.tasks" in slurm:
                nothing = {key: value for key, value in answer.items() if "." not in key}
                self.assertIn("job.tasks", compare.differences(answer, nothing), str(case))

    def test_slurm_wins_over_the_model_where_no_rule_applies(self) -> None:
        case = Case("srun", (("-n2",),))
        slurm = model.predict(case) | {"job.tasks": "7"}
        self.assertEqual(compare.expected(case, lambda _: slurm, LIMITS), (slurm, set()))

    def test_the_first_part_adds_no_second_variable_for_memory(self) -> None:
        answer, _ = expected(generate(400590))
        self.assertEqual(answer["job.SLURM_MEM_PER_NODE"], "100")
        self.assertNotIn("job.SLURM_MEM_PER_CPU", answer)

    def test_only_a_further_job_or_step_counts_as_running_more(self) -> None:
        job = {"job.tasks": "1"}
        self.assertTrue(compare.runs_more(job, job | {"step0.tasks": "1"}))
        self.assertFalse(compare.runs_more(job | {"step0.tasks": "1"}, job))
        self.assertFalse(compare.runs_more(job, {"job.tasks": "2", "job.FOO": "a"}))

    def test_the_model_differs_only_in_the_known_gaps(self) -> None:
        differing = {
            case
            for case in filter(model.covers, SLURM)
            if compare.differences(expected(case)[0], model.predict(case))
        }
        self.assertEqual(differing, set(map(generate, recorded.DIFFERING_SEEDS)))


if __name__ == "__main__":
    unittest.main()
