#!/usr/bin/python3
"""`xce audit` in a cluster of three controllers."""

import json
import subprocess
import unittest
from typing import Any

from cluster import Cluster, wait_for

EXIT_DENIED = 4
EXIT_INCOMPLETE = 5


class AuditTest(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = Cluster(controllers=3)
        self.addCleanup(self.cluster.close)
        self.cluster.start()

    def as_user(self, user: str, *words: object) -> subprocess.CompletedProcess[str]:
        stem = self.cluster.folder / f"pki/user-{user}"
        if not stem.with_suffix(".crt").exists():
            # Without a deadline, the command does not wait for a slow primary to record it.
            issue = ("pki", "issue", "pki", "--role=user", f"--name={user}", "--deadline=60")
            self.cluster.run("xce", *issue)
        files = f"XCE_TLS_CERT={stem}.crt", f"XCE_TLS_KEY={stem}.key"
        return self.cluster.attempt("env", *files, "xce", *words)

    def records(self, *options: object) -> list[Any]:
        result = self.cluster.query("audit", *options)
        self.assertTrue(result["complete"], result)
        return list(result["records"])

    def test_merges_the_logs_across_a_failover(self) -> None:
        cluster = self.cluster
        cluster.run("xce", "account", "add", "lab", "--max-cpus=8")
        denied = self.as_user("bin", "queue", "close", "night\x1b[2J")
        self.assertEqual(denied.returncode, EXIT_DENIED, denied.stderr)
        first = cluster.status()["leader_id"]
        self.assertEqual([one["controller"] for one in self.records("--denied")], [first])
        cluster.kill(f"c{first}")
        cluster.run("xce", "account", "modify", "lab", "--max-cpus=16")

        partial = cluster.attempt("xce", "audit", "--json")
        self.assertEqual(partial.returncode, EXIT_INCOMPLETE, partial.stderr)
        self.assertRegex(partial.stderr, f"incomplete: controller {first} at .* did not answer")
        result = json.loads(partial.stdout)
        self.assertFalse(result["complete"])
        silent = [one["id"] for one in result["controllers"] if not one["answered"]]
        self.assertEqual(silent, [first])
        changes = ["set policy", "record certificates", "set policy"]  # as_user() issued one
        self.assertEqual([one["what"] for one in result["records"]], changes)

        cluster.start_controller(f"c{first}")
        wait_for("all answer", lambda: cluster.attempt("xce", "audit").returncode == 0)
        self.assertNotEqual(cluster.status()["leader_id"], first)
        results = [one["result"] for one in self.records()]
        self.assertEqual(results, ["done", "done", "refused", "done"])
        self.assertEqual([one["controller"] for one in self.records("--user=bin")], [first])
        change = {"object": "account lab", "field": "quota.max_cpus", "old": 8, "new": 16}
        self.assertEqual(self.records("--object=account lab")[-1]["values"], [change])
        self.assertEqual(len(self.records("--since=1h")), 4)
        self.assertEqual(self.records("--until=1h"), [])
        table = cluster.run("xce", "audit")
        self.assertIn("account lab: quota.max_cpus 8 -> 16", table)
        self.assertNotIn("\x1b", table)

        def changes(name: str) -> list[str]:
            return [line for line in cluster.lines(f"{name}/audit.jsonl") if '"command":' in line]

        wait_for("the same lines", lambda: changes("c1") == changes("c2") == changes("c3"))
        cluster.kill(*(name for name in cluster.controllers if name != f"c{first}"))
        alone = cluster.attempt("xce", "audit", "--denied", "--json", "--deadline=2")
        self.assertEqual(alone.returncode, EXIT_INCOMPLETE, alone.stderr)
        self.assertEqual(len(json.loads(alone.stdout)["records"]), 1)

    def test_one_controller_does_not_answer_for_another(self) -> None:
        cluster = self.cluster
        members = [one["address"] for one in cluster.query("audit")["controllers"]]
        cluster.kill(*cluster.controllers)
        cluster.start_controller_at("c2", "c1")
        search = ("xce", "audit", "--json", "--deadline=2")
        result = json.loads(wait_for("it answers", lambda: cluster.attempt(*search).stdout))
        self.assertEqual([one["address"] for one in result["controllers"]], members)
        self.assertEqual([one["answered"] for one in result["controllers"]], [False] * 3)
        self.assertIn("leads to another controller", result["controllers"][0]["error"])

    def test_records_reads_of_other_users_jobs(self) -> None:
        cluster = self.cluster
        self.assertEqual(self.as_user("bin", "audit").returncode, EXIT_DENIED)
        cluster.run("xce", "role", "add", "administrator", "daemon")
        cluster.start_scheduler("s1")
        cluster.start_worker("n1")
        job = cluster.sbatch("seq 500000 # secret", "--output=out")
        cluster.run("xce", "wait", job)
        cluster.run("xce", "logs", job)
        cluster.job(job)
        self.assertEqual([one["what"] for one in self.records(f"--object=job {job}")], ["submit"])

        self.assertIn("secret", self.as_user("daemon", "job", job, "--json").stdout)
        output = self.as_user("daemon", "logs", job)
        self.assertTrue(output.stdout.endswith("\n500000\n"), output.stderr)
        reads = self.records("--user=daemon", f"--object=job {job}")
        self.assertEqual(reads[0]["what"], "read script and environment")
        self.assertEqual(reads[0]["site_role"], "administrator")
        self.assertEqual([one["offset"] for one in reads if one.get("stream") == "stdout"], ["0"])

        self.assertEqual(self.as_user("bin", "logs", job).returncode, EXIT_DENIED)
        self.assertEqual(len(self.records("--denied", f"--object=job {job}")), 1)
        everything = self.as_user("daemon", "audit", "--json")
        self.assertEqual(everything.returncode, 0, everything.stderr)
        self.assertNotIn("secret", everything.stdout)


if __name__ == "__main__":
    unittest.main()
