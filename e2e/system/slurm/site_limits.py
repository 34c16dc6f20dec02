#!/usr/bin/env python3
"""What an administrator's limits and blocks mean for an ordinary user. Runs in second_site.py."""

import contextlib
import json
import pathlib
import sys
from collections.abc import Iterator

import cases
from checks import await_state, eventually, expect, expect_match, submit


@contextlib.contextmanager
def setting(folder: pathlib.Path, change: str, undo: str) -> Iterator[None]:
    cases.sh(f"as-administrator xce {change}", folder)
    try:
        yield
    finally:
        cases.sh(f"as-administrator xce {undo}", folder)


def memory_per_cpu_adds_cpus(folder: pathlib.Path) -> None:
    change = "queue modify normal --max-memory-per-cpu"
    with setting(folder, f"{change} 1G", f"{change} unlimited"):
        expect_match(folder, "xce queue show normal", "per CPU +100M by default, 1G at most")
        expect(folder, "srun --quiet --mem=3G printenv SLURM_CPUS_ON_NODE", "3")
        job = cases.sh("xce submit --quiet --hold --memory 4G -- true", folder).strip()
        expect_match(folder, f"xce job {job}", "Asks for +4 cpus, 4G memory")
        job = submit(folder, "--hold -n2 -N1 --mem=4G --wrap true")
        expect_match(folder, f"xce job {job}", "2 tasks with 1 cpu each, at least 4 cpus")
        expect_match(folder, "sbatch --mem=40G --wrap true", "allows 1024 MiB per CPU", code=1)


def a_queue_counts_apart(folder: pathlib.Path) -> None:
    change = "account modify lab --user ann --queue-limits"
    with setting(folder, f"{change} short:max-running=1", f"{change} none"):
        await_state(folder, submit(folder, "-p short --wrap 'sleep 600'"), "RUNNING")
        waiting = submit(folder, "-p short --wrap true")
        await_state(folder, submit(folder, "--wrap true"), "COMPLETED")
        eventually(folder, f"squeue -h -j {waiting} -o %r", "AssocMaxJobsLimit")
        expect_match(folder, f"xce why {waiting}", "the user's limit in queue 'short'")
    await_state(folder, waiting, "COMPLETED")


def a_block_refuses_the_user_but_lets_srun_finish(folder: pathlib.Path) -> None:
    task = "touch started; until [ -e finish ]; do sleep 0.1; done; echo finished"
    cases.sh(f"(srun sh -c '{task}' && touch succeeded) >out 2>errors &", folder)
    cases.wait_for("the task has started", (folder / "started").exists)
    waiting = submit(folder, "--begin=now+1hour --wrap true")
    with setting(folder, "block ann", "unblock ann"):
        eventually(folder, "grep -c 'user ann is blocked' errors", "1")
        for command in ("squeue", "sbatch --wrap true"):
            expect_match(folder, command, "user ann is blocked", code=1)
        expect(folder, f"as-administrator squeue -h -j {waiting} -o %r", "JobHeldUser")
        (folder / "finish").touch()
        cases.wait_for("srun has succeeded", (folder / "succeeded").exists)
    expect(folder, "cat out", "finished")
    denials = cases.sh("as-administrator xce audit --user ann --denied --json", folder)
    asked = [record["what"] for record in json.loads(denials)["records"]]
    if not 3 <= len(asked) <= 10:  # srun must not keep asking
        raise cases.Failed(f"the audit log has these denials: {asked}")
    cases.sh(f"scontrol update job {waiting} StartTime=now; scontrol release {waiting}", folder)
    await_state(folder, waiting, "COMPLETED")


ALL = (
    memory_per_cpu_adds_cpus,
    a_queue_counts_apart,
    a_block_refuses_the_user_but_lets_srun_finish,
)

if __name__ == "__main__":
    sys.exit(cases.run([(case.__name__, case) for case in ALL]))
