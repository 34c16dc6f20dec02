"""The chassis of ipmi_sim starts a real worker, which has its own certificate."""

import unittest

from cluster import WORKER_FLAGS, XCECD, ClusterTest
from mock_bmc import PASSWORD, USER, Bmc


class IpmiTest(ClusterTest):
    def machine(self, host):
        tls = " ".join(self.certify("worker", host))
        flags = f"--peers {self.masters} --name {host} --data-dir {self.folder}/{host} {tls}"
        worker = f"{XCECD} --config /dev/null {flags} {WORKER_FLAGS}"
        bmc = Bmc(on_on=f"{worker} >&2 & echo $! >pid", on_off="kill $(<pid)")
        self.addCleanup(bmc.close)
        return bmc

    def test_machine_is_switched_on_for_each_job_and_another_is_left_alone(self):
        busy, free = self.machine("n1"), self.machine("n2")
        busy.on.touch()
        bmcs, password = self.folder / "bmcs", self.folder / "password"
        bmcs.write_text(f"n1 127.0.0.1 {busy.port}\nn2 127.0.0.1 {free.port}\n")
        password.write_text(PASSWORD)
        settings = {"address_file": bmcs, "user": USER, "password_file": password}
        self.add_pool("ipmi", settings | {"cipher_suite": 3}, "--hosts=n[1-2]")
        for count in (1, 2):
            (self.shared / "finish").unlink(missing_ok=True)
            self.submit()
            self.assertEqual(self.await_attempts(count), ["n2"] * count)
            self.finish(started=count)
            self.assertEqual(free.commands(), ["power 1", "shutdown 1"] * count)
        self.assertEqual(busy.commands(), [])


if __name__ == "__main__":
    unittest.main()
