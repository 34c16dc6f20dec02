#!/usr/bin/env python3
"""What users and scripts see when jobs are requeued, suspended or waiting."""

import machine
from machine import ClusterTest, wait_until

FILTER = machine.TOP / "filter"
BAN = machine.TOP / "ban"
FILTER_TEXT = f"""#!/bin/sh
cat >/dev/null
[ ! -e {BAN} ] || echo '{{"reject": true, "message": "banned"}}'
"""


class JobControlsTest(ClusterTest):
    controller_args = (f"--submit-filter={FILTER}",)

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

    def test_a_requeue_without_changes_passes_the_filter(self) -> None:
        job = self.submit("-- true")
        self.wait_for_state(job, "COMPLETED")
        BAN.touch()
        self.addCleanup(BAN.unlink, missing_ok=True)
        self.assertIn("banned", self.attempt(f"xce requeue {job}").stdout)
        BAN.unlink()
        self.sh(f"xce requeue {job}")

    def test_an_administrators_suspension_is_not_a_hold(self) -> None:
        job = self.submit("-- sleep 600")
        self.wait_for_state(job, "RUNNING")
        self.admin(f"xce suspend {job}")
        self.addCleanup(self.admin, f"xce kill {job}")
        record = self.job(job)
        self.assertEqual([record["admin_suspend"], record["admin_hold"]], [True, False])

    def test_only_the_front_of_the_queue_waits_for_resources(self) -> None:
        running, first, second = (self.submit("--cpus 2 -- sleep 600") for _ in range(3))
        self.addCleanup(self.sh, f"xce kill {second} {running}")

        def reason(job: str) -> str:
            return self.sh(f"squeue -h -o %r -j {job}")

        wait_until(
            "the reasons", lambda: [reason(first), reason(second)] == ["Resources", "Priority"]
        )
        whys = [self.job(job)["why"] for job in (first, second)]
        self.assertEqual(whys, ["resources", "priority"])
        self.sh(f"xce kill {first}")
        wait_until("the new front of the queue", lambda: reason(second) == "Resources")


if __name__ == "__main__":
    machine.main()
