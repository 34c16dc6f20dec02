#!/usr/bin/env python3
"""Racks from the import to the tasks' variables. Run it in a site."""

import pathlib
import sys

import cases
import checks

# The order of the network differs from that of the names.
TREE = """
SwitchName=r2 Nodes=n[3-4]
SwitchName=r10 Nodes=n[1-2,9]
SwitchName=top Switches=r[2,10]
"""


def import_tree(folder: pathlib.Path) -> None:
    (folder / "topology.conf").write_text(TREE)
    checks.expect_match(folder, "xce topology import topology.conf", "^Imported 2 racks$")


def every_command_shows_the_racks(folder: pathlib.Path) -> None:
    import_tree(folder)
    checks.expect_match(folder, "xce topology show", r"^top/r10 +2 +\d +n\[1-2\] +n9$")
    checks.expect_match(folder, "xce hosts", "^n3 .* top/r2$")
    checks.expect(
        folder,
        "scontrol show topology n3",
        "SwitchName=top Level=1 LinkSpeed=1 Nodes=n[1-4] Switches=r[2,10]\n"
        "SwitchName=r2 Level=0 LinkSpeed=1 Nodes=n[3-4]",
    )


def ranks_follow_the_network(folder: pathlib.Path) -> None:
    import_tree(folder)
    task = "echo $SLURM_PROCID $SLURM_TOPOLOGY_ADDR $XCE_LOCATION $SLURM_JOB_SEGMENT_SIZE"
    checks.expect(
        folder,
        f"srun -Q -N4 --segment=2 sh -c '{task}' | sort",
        "0 top.r2.n3 top/r2 2\n1 top.r2.n4 top/r2 2\n"
        "2 top.r10.n1 top/r10 2\n3 top.r10.n2 top/r10 2",
    )
    script = "echo $SLURM_JOB_NODELIST $(squeue -h -j $SLURM_JOB_ID -o %N)"
    checks.expect(
        folder,
        f"sbatch -QW -N4 -o out --wrap '{script} $SLURM_TOPOLOGY_ADDR_PATTERN'; cat out",
        "n[3-4,1-2] n[3-4,1-2] switch.switch.node",
    )


def options_are_kept_or_refused(folder: pathlib.Path) -> None:
    import_tree(folder)
    job = checks.submit(folder, "-H -N2 --switches=1@10 --segment=2 --exclusive=topo --wrap true")
    for field in ("Switches=1@00:05:00", "SegmentSize=2", "Exclusive=TOPO"):
        checks.expect_match(folder, f"scontrol show job {job}", f"^   {field}$")
    checks.expect_match(folder, f"xce job {job}", "segments of 2 hosts, at most 1 rack")
    cases.sh(f"scancel {job}", folder)
    refusal = "Requested topology configuration is not available"
    checks.expect_match(folder, "sbatch -N3 --segment=3 --wrap true", refusal, code=1)
    hosts = "xce run --quiet -N2 --within rack --hosts n1 -- printenv XCE_NODELIST | sort -u"
    checks.expect(folder, hosts, "n1,n2")


def a_reserved_host_explains_why_no_rack_is_free(folder: pathlib.Path) -> None:
    import_tree(folder)
    cases.sh("xce reservation create R --hosts n2,n4 --start 5m --duration 1h --users bob", folder)
    job = checks.submit(folder, "--exclusive=topo --wrap true")
    checks.eventually(
        folder, f"xce job {job} --json | grep -o hosts_reserved_from", "hosts_reserved_from"
    )
    cases.sh(f"scancel {job}; xce reservation delete R", folder)


def the_configuration_file_carries_the_topology(folder: pathlib.Path) -> None:
    import_tree(folder)
    checks.expect_match(folder, "xce config export | tee site.toml", r'^racks."top/r2" = "n\[3-4')
    checks.expect(folder, "xce config diff site.toml --prune", "No changes")
    cases.sh("xce topology clear", folder)
    checks.expect(folder, "srun -Q -w n1 printenv SLURM_TOPOLOGY_ADDR", "n1")
    checks.expect_match(folder, "xce config apply site.toml", "^1 added")
    checks.expect(folder, "srun -Q -w n1 printenv SLURM_TOPOLOGY_ADDR", "top.r10.n1")


def the_import_of_slurm_conf_reads_the_topology_beside_it(folder: pathlib.Path) -> None:
    (folder / "slurm.conf").write_text("TopologyPlugin=topology/block\n")
    (folder / "topology.conf").write_text("BlockName=b1 Nodes=n[1-4]\nBlockSizes=4\n")
    cases.sh("xce import slurm.conf --apply", folder)
    checks.expect(
        folder, "scontrol show topology", "BlockName=b1 BlockIndex=0 Nodes=n[1-4] BlockSize=4"
    )


def main() -> int:
    every_case = (
        every_command_shows_the_racks,
        ranks_follow_the_network,
        options_are_kept_or_refused,
        a_reserved_host_explains_why_no_rack_is_free,
        the_configuration_file_carries_the_topology,
        the_import_of_slurm_conf_reads_the_topology_beside_it,
    )
    return int(cases.run([(case.__name__, case) for case in every_case]))


if __name__ == "__main__":
    sys.exit(main())
