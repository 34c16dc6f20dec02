#!/usr/bin/env python3
"""./dev demo --slurm: Snakemake runs a pipeline, as on any cluster of Slurm, while controllers die. Each job runs once."""

import collections
import os
import pathlib
import re
import subprocess
import sys
import tempfile

import cases
import packages

# Those of docs/slurm/tools/snakemake.md, to be fetched once for both.
PACKAGES = ["snakemake", "snakemake-executor-plugin-slurm", "snakemake-executor-plugin-cluster-generic"]
PARTS = 12
PIPELINE = f"""
rule all:
    input: "report.txt"
rule count:
    output: "part{{i}}.txt"
    shell: "echo count-{{wildcards.i}} >> ledger; sleep 1; seq {{wildcards.i}}000 | wc -l > {{output}}"
rule report:
    input: expand("part{{i}}.txt", i=range(1, {PARTS + 1}))
    output: "report.txt"
    shell: "echo report >> ledger; cat {{input}} | awk '{{{{ sum += $1 }}}} END {{{{ print sum }}}}' > {{output}}"
"""
COMMAND = (
    "snakemake --executor slurm --jobs 4 --default-resources slurm_partition=normal mem_mb=500 runtime=10 "
    "--slurm-init-seconds-before-status-checks 1"
)
SHOWN = re.compile(r"submitted with SLURM jobid|steps \(\d+%\) done|rror")


def main():
    try:
        programs = packages.python(PACKAGES)
    except cases.Failed as reason:
        print(f"Snakemake is not there: {reason}")
        return 1
    with tempfile.TemporaryDirectory(prefix="pipeline.") as name:
        folder = pathlib.Path(name)
        (folder / "Snakefile").write_text(PIPELINE)
        print(f"snakemake --executor slurm: {PARTS} jobs, and one that needs them all", flush=True)
        env = dict(os.environ, HOME=name, PATH=f"{programs}:{os.environ['PATH']}")
        with subprocess.Popen(
            COMMAND.split(), cwd=folder, env=env, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        ) as snakemake:
            for line in snakemake.stdout:
                if SHOWN.search(line):
                    print("  " + line.split(" (log:")[0].strip(), flush=True)
        runs = collections.Counter((folder / "ledger").read_text().split() if (folder / "ledger").exists() else [])
        twice = sum(count > 1 for count in runs.values())
        print(f"\n  exit code of snakemake   {snakemake.returncode}")
        print(f"  jobs that have run       {len(runs)} of {PARTS + 1}\n  run twice                {twice}\n")
        good = snakemake.returncode == 0 and len(runs) == PARTS + 1 and twice == 0
        print("The pipeline did not notice." if good else "THE PIPELINE WAS HURT: see above.", flush=True)
        return 0 if good else 1


if __name__ == "__main__":
    sys.exit(main())
