#!/usr/bin/env python3
"""What a pool may spend, and who pays for its hosts."""

import datetime
import os
import pwd
import unittest

from cluster import FINAL_STATES, wait_for
from pool_case import UNTIL_END, PoolCase
from waiting import Waiter

PRICE = 3600  # 1 per second
QUICK = {"join_timeout": 8, "provider_timeout": 4, "list_delay": 1, "price": PRICE}


def month_outlasts_a_test() -> bool:
    now = datetime.datetime.now(datetime.UTC)
    return (now + datetime.timedelta(seconds=90)).month == now.month


class SpendingTest(PoolCase):
    def test_a_pool_stops_its_jobs_and_hosts_within_its_limit(self) -> None:
        # A new month would renew the limit.
        Waiter(100, AssertionError)("the month has begun", month_outlasts_a_test)
        limit = 50
        epilog = self.cluster.folder / "epilog"
        epilog.write_text(
            f"#!/bin/sh\ncd {self.cluster.folder}; [ -e hang ] || exit 0; {UNTIL_END}"
        )
        epilog.chmod(0o755)
        pool = self.add_pool("p", 2, flags=f"--epilog={epilog}", **QUICK)
        restarts = self.cluster.sbatch(UNTIL_END, "--requeue", "--grace=5")
        stubborn = self.cluster.sbatch(f"trap '' TERM; {UNTIL_END}", "--no-requeue", "--grace=5")
        for job in (restarts, stubborn):
            self.wait_until_running(job)
        (self.cluster.folder / "hang").touch()
        pool.modify(f"--monthly-limit={limit}")  # under it, these jobs would not have started
        wait_for("the job is stopped", lambda: self.cluster.job(stubborn)["state"] in FINAL_STATES)
        pool.wait_until_empty()
        self.assertIn("pool p has reached its spending limit", self.cluster.job(stubborn)["reason"])
        self.wait_for_reason(restarts, "whose spending limit covers no further host")
        self.assertIn("the spending limit covers no further host", self.cluster.run("xce", "pools"))
        self.assertIn("pool p: the spending limit", self.cluster.attempt("xce", "doctor").stdout)
        self.assertLessEqual(pool.status()["month_cost"], limit)
        self.assertEqual(len(pool.hosts("start")), 2)

        pool.modify("--monthly-limit=unlimited")
        self.let_jobs_end()
        self.assert_completes(restarts)

    def test_the_report_has_the_cost_of_a_cancelled_job_and_of_a_spare(self) -> None:
        pool = self.add_pool("p", 2, **QUICK)
        pool.set_fault("start", "hang")
        job = self.cluster.sbatch("true")
        self.wait_for_reason(job, "starting 1 host")
        user = pwd.getpwuid(os.geteuid()).pw_name
        # The reason can appear before the host is on record.
        [host] = wait_for("a host starts", lambda: self.cluster.query("pool", "show", "p")["hosts"])
        owner = [host["instance_of_pool"][key] for key in ("owner_job", "owner_user")]
        self.assertEqual(owner, [job, user])
        self.assertIn(f"{user}, job {job}", self.cluster.run("xce", "pool", "show", "p"))
        self.cluster.run("xce", "kill", job)
        pool.clear_faults()
        pool.wait_until_empty()
        self.assertIn(f"was started for job {job}, but", pool.status()["error"])
        cost = pool.status()["cost"]

        def rows() -> dict[str, dict]:
            report = self.cluster.query("report", "--by=user", "--since=1d")
            return {row["user"]: row for row in report["rows"]}

        self.assertAlmostEqual(rows()[user]["pool_cost"], cost, delta=1)
        self.assertGreater(rows()[user]["used_s"]["cpu"], 0)
        pool.modify("--spares=1")
        wait_for("the spare is in the report", lambda: "(pool)" in rows())
        self.assertIn("POOL-COST", self.cluster.run("xce", "report", "--since=1d"))

    def test_a_limit_that_cannot_work_is_refused(self) -> None:
        self.add_pool("p", 1)
        for options, cause in (
            (["--daily-limit=5"], "needs the price"),
            (["--daily-limit=5", "--price=100"], "could never start a host"),
            (["--daily-limit=0", "--price=1"], "cannot be 0"),
        ):
            with self.subTest(options):
                refused = self.cluster.attempt("xce", "pool", "modify", "p", *options)
                self.assertIn(cause, refused.stderr)


if __name__ == "__main__":
    unittest.main()
