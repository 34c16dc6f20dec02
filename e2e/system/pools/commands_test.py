#!/usr/bin/env python3
"""The commands that define pools and manage their hosts, including Slurm's."""

import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster import wait_for
from pool_case import PoolCase

SLURM_CONF = """\
ResumeProgram=/bin/true
SuspendProgram=/bin/true
SuspendTime=600
NodeName=gpu[1-2] CPUs=8 RealMemory=4000 Gres=gpu:4 State=CLOUD
PartitionName=gpu Nodes=gpu[1-2] Default=YES
"""


class CommandsTest(PoolCase):
    def assert_refused(self, cause: str, *command: str) -> None:
        done = self.cluster.attempt(*command)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(cause, done.stderr)

    def test_concurrent_changes_all_take_effect_and_are_exported(self) -> None:
        run = self.cluster.run
        add = ("xce", "pool", "add", "spot", "--provider=/bin/true", "--cpus=2", "--max=0")
        run(*add, "--price", "0.0416", "--set", "a=1", "--set", "b=x y")
        self.assert_refused("already exists", *add)
        self.assert_refused("did you mean 'spot'", "xce", "pool", "modify", "spod", "--min=0")
        changes = [f"--set=key{number}=v" for number in range(8)] + ["--unset=a", "--idle=1h"]
        with ThreadPoolExecutor(len(changes)) as threads:
            list(threads.map(lambda change: run("xce", "pool", "modify", "spot", change), changes))
        exported = run("xce", "config", "export")
        self.assertEqual(
            exported[exported.index("[pools.spot]") :].splitlines()[1:],
            ['provider = "/bin/true"', "cpus = 2", "max = 0", 'idle = "1h"', "price = 0.0416"]
            + ['settings.b = "x y"']
            + [f'settings.key{number} = "v"' for number in range(8)],
        )
        (self.cluster.folder / "site.toml").write_text(exported)
        run("xce", "pool", "remove", "spot")
        self.assertEqual(self.cluster.query("pools")["pools"], [])
        run("xce", "config", "apply", "site.toml")
        self.assertEqual(run("xce", "config", "export"), exported)

    def test_imported_nodes_are_powered_off_and_can_be_asked_for(self) -> None:
        run = self.cluster.run
        (self.cluster.folder / "slurm.conf").write_text(SLURM_CONF)
        run("xce", "import", "slurm.conf", "--apply")
        run("xce", "pool", "modify", "slurm-gpu", "--price=3")
        self.assertRegex(run("xce", "import", "slurm.conf", "--apply"), r"Imported \d+ items$")
        self.assertIn("3.00 per host and hour", run("xce", "pool", "show", "slurm-gpu"))
        for state in ("cloud", "idle&powered_down"):
            self.assertEqual(run("sinfo", "-ht", state, "-o%t %G %N"), "idle~ gpu:4 gpu[1-2]")
        self.assertEqual(run("sinfo", "-ht", "power_down,down", "-o%N"), "")
        self.assertIn("State=IDLE+CLOUD+POWERED_DOWN ", run("scontrol", "show", "node", "gpu1"))
        self.assertIn("TotalCPUs=16 TotalNodes=2 ", run("scontrol", "show", "partition", "gpu"))
        job = self.cluster.sbatch("true", "--hold", "--gpus=8")
        self.assertEqual(run("squeue", "-hj", job, "-o%D"), "2")
        self.assert_refused("pool slurm-gpu starts it", "xce", "host", "gpu1")
        update = ("scontrol", "update", "NodeName=gpu1")
        self.assert_refused("--min N", *update, "State=POWER_UP")
        self.assert_refused("is powered off", *update, "State=DRAIN", "Reason=fan")

    def test_a_host_is_adopted_powered_down_and_forgotten(self) -> None:
        run = self.cluster.run
        self.cluster.start_worker("p-1")
        run("xce", "pool", "add", "p", "--provider=/bin/false", "--cpus=1", "--max=1")
        power_down = ("scontrol", "update", "NodeName=p-1", "State=POWER_DOWN_ASAP", "Reason=fan")
        self.assert_refused("it is in no pool", *power_down)
        self.assertIn("xce pool adopt p 'p-1'", run("xce", "pool", "show", "p"))
        run("xce", "pool", "adopt", "p", "p-1")
        self.assert_refused("is not stopping", "xce", "pool", "forget", "p-1")
        run(*power_down)
        wait_for("p-1 is stopping", lambda: "STOPPING" in run("xce", "hosts"))
        self.assertRegex(run("xce", "hosts"), r"(?m)^p-1 +STOPPING .* p$")
        self.assertIn("STOPPING in pool p: p-1", run("xce", "top"))
        self.assertEqual(run("sinfo", "-ht", "powering_down", "-o%t %N"), "idle% p-1")
        self.assert_refused("still has hosts", "xce", "pool", "remove", "p")
        self.cluster.kill("p-1")
        run("xce", "pool", "forget", "p-1")
        run("xce", "pool", "remove", "p")


if __name__ == "__main__":
    unittest.main(verbosity=2)
