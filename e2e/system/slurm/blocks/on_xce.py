#!/usr/bin/env python3
"""usage: on_xce.py XCE DIR SEED...

Prints XCE's answers, as one line of JSON per seed. Run it in timelines/xce_cluster.sh. Each job is
really submitted, and is cancelled once it has hosts or a reason to wait.
"""

import json
import pathlib
import sys

import layouts
from commands import Answer, attempt, output, wait_for

JOB = ("--parsable", "-c2", "--output=/dev/null", "--wrap=exec sleep 600")


def cancel(job: str) -> None:
    output("scancel", job)
    wait_for(f"job {job} to end", lambda: "" if output("squeue", "-h", "-j", job) else "ended")


def hosts_of(xce: str, job: str) -> list[str]:
    """Waits for the scheduler's decision. A job that has to wait has no hosts."""

    def decided() -> str:
        text = output(xce, "job", job, "--json")
        record = json.loads(text)
        return text if record["hosts"] or record["reason"] else ""

    hosts: list[str] = json.loads(wait_for(f"a decision about job {job}", decided))["hosts"]
    return hosts


def try_job(xce: str, layout: layouts.Layout, options: str) -> Answer:
    done = attempt("sbatch", "-t10", *options.split(), *JOB)
    if done.returncode != 0:
        return "refused"
    job = done.stdout.strip()
    hosts = hosts_of(xce, job)
    cancel(job)
    return layout.hosts_per_block(hosts) if hosts else "waits"


def play(xce: str, folder: pathlib.Path, layout: layouts.Layout) -> list[Answer]:
    (folder / "topology.conf").write_text(layout.topology_conf())
    output(xce, "topology", "import", str(folder / "topology.conf"))
    busy = [output("sbatch", "-t1-0", "-w", host, *JOB) for host in layout.busy_hosts()]
    for job in busy:
        if not hosts_of(xce, job):
            raise RuntimeError(f"job {job} did not get the idle host that it named")
    answers = [try_job(xce, layout, options) for options in layout.jobs]
    for job in busy:
        cancel(job)
    return answers


def main() -> None:
    xce, folder, *seeds = sys.argv[1:]
    for seed in seeds:
        print(json.dumps(play(xce, pathlib.Path(folder), layouts.generate(int(seed)))))


if __name__ == "__main__":
    main()
