"""The provider `ipmi`, with the real ipmitool against ipmi_sim."""

import unittest

from calls import ProviderTest, copy_of, lines_of, write_script
from mock_bmc import IPMITOOL, PASSWORD, USER, Bmc


class IpmiTest(ProviderTest):
    def setUp(self):
        super().setUp()
        self.program = copy_of("ipmi")
        self.bmcs = [self.bmc(), self.bmc()]
        self.hosts = [self.instance("n0"), self.instance("n1")]
        lines = [f"n{i} {bmc.address} {bmc.port} # rack 1\n" for i, bmc in enumerate(self.bmcs)]
        self.settings = {
            "address_file": self.file("bmcs", "".join(lines)),
            "password_file": self.file("password", PASSWORD + "\n"),
            "user": USER,
            "cipher_suite": 3,
            "soft_timeout": 1,
        }

    def bmc(self, *arguments):
        bmc = Bmc(*arguments)
        self.addCleanup(bmc.close)
        return bmc

    def file(self, name, text):
        (self.folder / name).write_text(text)
        return self.folder / name

    def commands(self):
        return [bmc.commands() for bmc in self.bmcs]

    def test_switches_machines_on_and_softly_off(self):
        self.expect("start", self.hosts, "running", "running")
        self.expect("list", self.hosts, "running", "running")
        self.expect("stop", self.hosts, "stopped", "stopped")
        self.expect("list", self.hosts, None, None)
        self.expect("stop", self.hosts, "stopped", "stopped")
        self.assertEqual(self.commands(), [["power 1", "shutdown 1"]] * 2)

    def test_cuts_the_power_of_a_machine_that_stays_on(self):
        self.bmcs[0].hung.touch()
        self.expect("start", self.hosts[:1], "running")
        self.expect("stop", self.hosts[:1], "stopped")
        self.assertEqual(self.commands(), [["power 1", "shutdown 1", "power 0"], []])

    def test_never_touches_a_machine_that_it_did_not_start(self):
        self.bmcs[1].on.touch()
        self.expect("start", self.hosts, "running", "failed", error="n1 is already on")
        self.expect("list", self.hosts[:1], "running")
        self.assertEqual(len(self.reports), 1)
        self.expect("stop", self.hosts[:1], "stopped")
        self.assertEqual(self.bmcs[1].commands(), [])

    def test_unreachable_bmc_is_unknown_and_delays_no_other(self):
        self.bmcs[0].close()
        self.settings["retries"] = 1
        self.expect("start", self.hosts, "failed", "running", error="BMC 127.0.0.1 of n0")
        self.expect("list", self.hosts, "unknown", "running")
        self.expect("stop", self.hosts, "unknown", "stopped")

    def test_address_pattern_and_the_older_interface(self):
        bmc = self.bmc("127.0.0.7")
        settings = {"address": "127.0.0.{host}", "port": bmc.port, "interface": "lan"}
        settings |= {"address_file": None, "cipher_suite": None}
        self.expect("start", [self.instance("7")], "running", **settings)
        self.assertEqual(bmc.commands(), ["power 1"])

    def test_passes_on_the_privilege_and_is_as_patient_as_ipmitool(self):
        log = self.folder / "log"
        write_script(self.folder / "ipmitool", f'echo "$*" >{log}; echo Chassis Power is on')
        self.env["PATH"] = f"{self.folder}:/usr/bin"
        self.expect("list", self.hosts[:1], "running", privilege="operator")
        self.assertIn(" -L OPERATOR -R 4 ", log.read_text())
        self.assertNotIn(" -N ", log.read_text())

    def test_password_is_on_no_command_line(self):
        log = self.folder / "log"
        write_script(self.folder / "ipmitool", f'echo "$*" >>{log}; exec {IPMITOOL} "$@"')
        self.env["PATH"] = f"{self.folder}:/usr/bin"
        self.expect("start", self.hosts[:1], "running")
        self.assertEqual([PASSWORD in line for line in lines_of(log)], [False, False])

    def test_refuses_bad_settings_before_touching_anything(self):
        self.expect_refusal("unknown setting 'password'", password="x")
        self.expect_refusal("cannot read password_file", password_file=self.folder / "none")
        self.expect_refusal("Unable to establish", password_file=self.file("wrong", "wrong"))
        self.expect_refusal("exactly one of", address="{host}.localhost")
        self.expect_refusal("contains {host}", address="127.0.0.1", address_file=None)
        self.expect_refusal("a:1: expected HOST", address_file=self.file("a", "n1"))
        twice = self.file("b", "n0 127.0.0.1\nn1 127.0.0.1")
        self.expect_refusal("b:2: this host or this BMC is listed twice", address_file=twice)
        self.expect_refusal("n1 is not in address_file", address_file=self.file("c", ""))
        self.expect_refusal("raise the pool's provider timeout", soft_timeout=58)
        self.expect_refusal("deadline", limit_s=-1)
        self.assertEqual(self.commands(), [[], []])


if __name__ == "__main__":
    unittest.main()
