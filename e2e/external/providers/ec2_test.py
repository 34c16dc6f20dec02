"""Each instance of moto runs its user data, which starts a real worker and the watcher."""

import contextlib
import os
import signal
import unittest

import mock_ec2
from calls import write_script
from cluster import PREFIX, WORKER_FLAGS, XCE, ClusterTest
from mock_metadata import INTERRUPTION, SPOT, Metadata

# The instances share one machine, so each has a private worker instead of a systemd unit.
IMAGE_XCE = f"""
[ "$*" = "join -" ] || exec {XCE} "$@" --dir "$MACHINE/host"
cat >"$MACHINE/join.xce"
{XCE} join "$MACHINE/join.xce" --run "$MACHINE/host" -- {WORKER_FLAGS} &
"""


class Ec2Test(ClusterTest):
    def launch(self, machine, user_data):
        # Only the first instance is interrupted.
        if self.booted:
            user_data = user_data.replace(self.metadata.url, Metadata().url)
        (self.folder / machine).mkdir()
        self.booted[machine] = mock_ec2.boot(user_data, self.folder / machine)

    def terminate(self, machine):
        self.booted[machine].wait()
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.booted[machine].pid, signal.SIGTERM)

    def test_job_moves_from_an_interrupted_spot_instance_to_a_new_one(self):
        self.booted, self.metadata = {}, Metadata()
        ec2 = mock_ec2.Ec2(self.launch, self.terminate)
        ec2.faults["RunInstances"] = [mock_ec2.THROTTLE, mock_ec2.LOSE_REPLY]
        image = self.folder / "image"
        write_script(image / "bin/xce", IMAGE_XCE)
        (image / "libexec").symlink_to(PREFIX / "libexec")
        self.add_pool("ec2", ec2.settings(self.metadata.url) | {"market": "spot", "prefix": image})

        self.submit("--requeue")
        self.await_attempts(1)
        self.metadata.documents[SPOT] = INTERRUPTION
        first, second = self.await_attempts(2)
        self.assertNotEqual(first, second)
        self.finish(started=2)
        self.assertEqual([m["State"]["Name"] for m in ec2.machines()], ["terminated"] * 2)


if __name__ == "__main__":
    unittest.main()
