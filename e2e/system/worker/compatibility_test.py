#!/usr/bin/env python3
"""What users and scripts see under each value of the cluster's compatibility setting."""

import json

import machine
from machine import ClusterTest, wait_until

FILTER = machine.TOP / "filter"
FILTER_TEXT = """#!/usr/bin/python3
import json, sys
job = json.load(sys.stdin)["job"]
if job["comment"] == "checked":
    print(json.dumps({"reject": True, "message": "only the filter sets this comment"}))
elif job["name"] == "filtered":
    print(json.dumps({"set": {"comment": "checked"}}))
"""


class CompatibilityTest(ClusterTest):
    controller_args = ("--initial-compatibility=0.5", f"--submit-filter={FILTER}")

    @classmethod
    def serve(cls, program: str, *args: str) -> str:
        FILTER.write_text(FILTER_TEXT)
        FILTER.chmod(0o755)
        return super().serve(program, *args)

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        (machine.BIN / "squeue").symlink_to("xce-slurm")
        cls.start_worker("n1", "--cpus=2")

    def choose(self, release: str) -> None:
        self.admin(f"xce cluster compatibility {release}")
        self.addCleanup(self.admin, "xce cluster compatibility 0.5")

    def test_the_setting_is_shown_and_changed(self) -> None:
        self.assertEqual(self.sh("xce cluster compatibility"), "0.5")
        self.assertNotEqual(self.attempt("xce cluster compatibility 0.4").returncode, 0)
        self.assertEqual(self.attempt("xce cluster compatibility 0.3").returncode, 2)
        self.admin(f"xce config export > {machine.TOP}/site.toml")
        self.choose("0.4")
        self.assertEqual(json.loads(self.sh("xce cluster status --json"))["compatibility"], "0.4")
        self.admin(f"xce config apply {machine.TOP}/site.toml")
        self.assertEqual(self.sh("xce cluster compatibility"), "0.5")

    def test_the_filter_sees_requeues_only_with_0_5(self) -> None:
        job = self.submit("--name filtered -- true")
        self.wait_for_state(job, "COMPLETED")
        self.assertIn("only the filter sets", self.attempt(f"xce requeue {job}").stdout)
        self.choose("0.4")
        self.sh(f"xce requeue {job}")

    def test_a_job_keeps_the_meaning_of_admin_hold(self) -> None:
        new = self.submit("-- sleep 600")
        self.choose("0.4")
        old = self.submit("-- sleep 600")
        for job in (new, old):
            self.wait_for_state(job, "RUNNING")
            self.admin(f"xce suspend {job}")
            self.addCleanup(self.admin, f"xce kill {job}")
        self.assertEqual([self.job(job)["admin_hold"] for job in (new, old)], [False, True])

    def test_squeue_keeps_slurms_reasons(self) -> None:
        self.choose("0.4")
        _, first, second = (self.submit("--cpus 2 -- sleep 600") for _ in range(3))

        def reason(job: str) -> str:
            return self.sh(f"squeue -h -o %r -j {job}")

        wait_until(
            "the reasons", lambda: [reason(first), reason(second)] == ["Resources", "Priority"]
        )
        self.assertEqual([self.job(job)["why"] for job in (first, second)], ["resources"] * 2)
        self.sh(f"xce kill {first}")
        wait_until("the new front of the queue", lambda: reason(second) == "Resources")


if __name__ == "__main__":
    machine.main()
