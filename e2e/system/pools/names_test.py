#!/usr/bin/env python3
"""Jobs on a pool's hosts reach each other by name, in a network without a name server.

With the argument TorchrunTest, it runs the example of docs/slurm/tools/torchrun.md there.
"""

import os
import pathlib
import re
import shutil
import sys
import unittest

from cluster import XCE, wait_for
from pool_case import PoolCase

# Each instance has its own machine name and address. Its folder has the host's name, such as p-2.
OWN_MACHINE = f"""#!/bin/sh
number=$(sed 's/.*-//' host)
exec unshare --uts sh -c 'hostname machine$0 && exec "$@" --address=127.0.9.$0' $number {XCE} "$@"
"""
LOOK_UP = "getent hosts $name | head -n 1 | cut -d ' ' -f 1"


class NamedPoolCase(PoolCase):
    def add_named_pool(self, hosts: int, **options: object) -> None:
        program = self.cluster.folder / "own-machine"
        program.write_text(OWN_MACHINE)
        program.chmod(0o755)
        self.add_pool("p", hosts, xce=program, **options)


class NamesTest(NamedPoolCase):
    def test_the_script_and_each_task_resolve_all_hosts_of_their_job(self) -> None:
        self.add_named_pool(2)
        script = self.cluster.folder / "look-up"
        script.write_text(f"echo $(for name in p-1 p-2 machine1 machine2; do {LOOK_UP}; done)\n")
        job = self.cluster.sbatch(f"sh {script}; srun sh {script}", "--nodes=2")
        self.assert_completes(job)
        self.assertEqual(self.output(job), ["127.0.9.1 127.0.9.2 127.0.9.1 127.0.9.2"] * 3)
        self.assertNotIn("p-1", pathlib.Path("/etc/hosts").read_text())

    def test_master_addr_is_the_address_of_rank_0(self) -> None:
        self.add_named_pool(3)
        show = "echo $RANK $XCE_HOST $MASTER_ADDR"
        lines = self.cluster.run(
            *("xce", "run", "--nodes=3", "--tasks=3", "--rank-variables", "--", "sh", "-c", show)
        )
        ranks = sorted(line.split() for line in lines.splitlines())
        self.assertEqual([rank[2] for rank in ranks], [f"127.0.9.{ranks[0][1][-1]}"] * 3)


class TorchrunTest(NamedPoolCase):
    def test_the_example_of_the_manual_trains_on_three_new_hosts(self) -> None:
        self.assertIsNotNone(shutil.which("torchrun"), "run 'apt-get install python3-torch'")
        self.add_named_pool(3, mem="4G")
        page = pathlib.Path("docs/slurm/tools/torchrun.md").read_text()
        for name, text in re.findall(r'^```\w+ title="(\S+)"\n(.*?)^```$', page, re.M | re.S):
            (self.cluster.folder / name).write_text(text)
        job = int(self.cluster.run("sbatch", "--parsable", "train.sh"))
        wait_for("the job ends", lambda: self.cluster.job(job)["end_time"], 300)
        self.assertEqual(self.assert_completes(job), ["p-1", "p-2", "p-3"])
        self.assertIn("final loss", "\n".join(self.output(job)))


if __name__ == "__main__":
    if os.geteuid() != 0:
        sys.exit("a private network and /etc/hosts need root")
    elif "OWN_NETWORK" not in os.environ:
        enter = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
        os.execvpe(enter[0], enter + sys.argv, os.environ | {"OWN_NETWORK": "1"})
    else:
        unittest.main(defaultTest="NamesTest")
