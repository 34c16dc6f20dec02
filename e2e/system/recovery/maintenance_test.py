#!/usr/bin/env python3
"""Drains and planned reboots, with a mock reboot program. Runs in a site: see BUILD.bazel."""

import json
import pathlib
import subprocess
import tempfile
import unittest
from typing import Any

from faults import HOSTS, ask_site, host_states, run, wait_for
from recovery_test import SiteTest

MOCK = """#!/bin/sh
[ ! -e "$1/broken" ] || { echo no power switch; exit 1; }
echo "$XCE_HOST" >> "$1/calls"
"""
UNTIL_DONE = "until [ -e done ]; do sleep 0.1; done"


def host(name: str) -> Any:
    return json.loads(run("xce", "host", name, "--json"))


def slurm_states() -> list[str]:
    return run("sinfo", "-hN", "-p", "normal", "-o", "%t").split()


def boot(name: str) -> None:
    ask_site(f"start worker {HOSTS.index(name)}")


def attempt(command: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run(command.split(), capture_output=True, text=True, timeout=120)


class MaintenanceTest(SiteTest):
    mock: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        """Gives n1 to n3 the mock program."""
        ask_site("primary")  # fails outside a site, which has a private /etc
        cls.mock = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        program = cls.mock / "mock"
        program.write_text(MOCK)
        program.chmod(0o755)
        with pathlib.Path("/etc/xce/xce.toml").open("a") as settings:
            settings.write(f'[worker]\nreboot_program = "{program} {cls.mock}"\n')
        for name in HOSTS[:3]:
            boot(name)
        wait_for("the workers", lambda: all(host(name)["can_reboot"] for name in HOSTS[:3]))

    def setUp(self) -> None:
        super().setUp()
        (self.mock / "calls").write_text("")
        (self.mock / "broken").unlink(missing_ok=True)

    def calls_are(self, names: str) -> None:
        wait_for(names, lambda: (self.mock / "calls").read_text().split() == names.split())

    def occupy_n1(self) -> int:
        job_id = self.sbatch("-w n1", UNTIL_DONE)
        self.reaches(job_id, "RUNNING")
        return job_id

    def fail_over(self) -> None:
        ask_site(f"start controller {self.faults.primary()}")

    def drain_and_wait(self) -> "subprocess.Popen[str]":
        command = ["xce", "drain", "n[1-2]", "--wait", "--timeout", "90"]
        waiter = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        self.assertIn("n1 has 1 job; waiting\n", waiter.stdout or [])
        return waiter

    def test_hosts_reboot_in_turn_across_a_failover(self) -> None:
        job_id = self.occupy_n1()
        run("xce", "drain", "n3", "--reason", "fan")
        run("scontrol", "reboot", "ASAP", "n[1-3]")
        self.calls_are("n2")
        self.assertEqual(slurm_states(), ["drng@", "boot^", "boot", "idle"])
        self.assertIn("State=MIXED+DRAIN+REBOOT_REQUESTED", run("scontrol", "show", "node", "n1"))
        self.assertRegex(run("xce", "hosts"), r"n2 +REBOOTING")
        self.fail_over()
        boot("n2")
        self.calls_are("n2 n3")
        boot("n3")
        pathlib.Path("done").touch()
        self.reaches(job_id, "COMPLETED")
        self.calls_are("n2 n3 n1")
        boot("n1")
        self.host_is("n1", "UP")
        self.assertEqual(slurm_states(), ["idle", "idle", "drain", "idle"])

    def test_a_rebooting_host_is_not_lost(self) -> None:
        run("xce", "host", "reboot", "n1")
        self.calls_are("n1")
        self.faults.power_off("n1")
        self.faults.unplug("n2")
        self.host_is("n2", "UNREACHABLE")
        self.assertEqual(host_states()["n1"], "DRAINED")
        self.faults.repair()
        self.host_is("n1", "UP")
        self.assertEqual(host("n1")["losses"], [])

    def test_an_unreachable_host_reboots_when_it_returns(self) -> None:
        self.faults.pause_worker("n1")
        self.host_is("n1", "UNREACHABLE")
        run("xce", "host", "reboot", "n1")
        self.faults.repair()
        self.calls_are("n1")
        boot("n1")
        self.host_is("n1", "UP")

    def test_failures_stop_the_plan(self) -> None:
        (self.mock / "broken").touch()
        run("xce", "host", "reboot", "n[1-3]", "--at-once", 1)
        wait_for("the failure", lambda: "no power switch" in host("n1")["drain_reason"])
        self.assertEqual(slurm_states(), ["drain", "boot", "boot", "idle"])
        run("scontrol", "cancel_reboot", "ALL")
        self.assertEqual(slurm_states(), ["drain", "idle", "idle", "idle"])
        (self.mock / "broken").unlink()
        run("xce", "host", "reboot", "n2", "--timeout", "2s")
        wait_for("the timeout", lambda: host("n2")["drain_reason_code"] == "reboot_timed_out")

    def test_without_asap_jobs_still_start(self) -> None:
        self.occupy_n1()
        run("scontrol", "reboot", "nextstate=DOWN", "n1")
        self.assertEqual(slurm_states()[0], "mix@")
        self.assertIn("NextState=DOWN", run("scontrol", "show", "node", "n1"))
        self.reaches(self.sbatch("-w n1", "true"), "COMPLETED")
        run("xce", "host", "reboot", "--cancel", "n1")
        self.assertIsNone(host("n1")["reboot"])

    def test_a_worker_has_no_program_by_default(self) -> None:
        self.assertFalse(host("n4")["can_reboot"])
        self.assertIn("'n4' has no reboot program", attempt("xce host reboot --all").stderr)
        self.assertEqual(slurm_states(), ["idle"] * 4)

    def test_drain_waits_until_the_hosts_are_empty(self) -> None:
        self.occupy_n1()
        self.assertEqual(attempt("xce drain n1 --wait --timeout 1").returncode, 7)
        waiter = self.drain_and_wait()
        run("xce", "undrain", "n1")
        self.assertEqual(waiter.wait(), 1)
        waiter = self.drain_and_wait()
        self.fail_over()
        self.assertIsNone(waiter.poll())
        pathlib.Path("done").touch()
        self.assertEqual(waiter.wait(), 0)
        self.assertEqual(host("n1")["running_jobs"], 0)

    def test_a_drain_shows_its_author_and_time(self) -> None:
        run("xce", "drain", "n1", "--reason", "fan")
        self.assertRegex(run("sinfo", "-hR"), r"^fan +root +\d{4}-\S+ n1\n$")
        self.assertRegex(run("scontrol", "show", "node", "n1"), r"Reason=fan \[root@\d{4}-\S+\]")
        self.assertRegex(run("xce", "hosts"), r" fan\n", "outside a terminal")
        on_terminal = run("script", "-qec", "stty cols 200; xce hosts", "/dev/null")
        self.assertRegex(on_terminal, r"fan \(by root, \d{4}-")


if __name__ == "__main__":
    unittest.main(verbosity=2)
