#!/usr/bin/env python3
"""Runs one workload on Slurm with a site's slurm.conf, and on XCE after importing that file.

A file fails if the results differ although the import applies it without --accept. Each cluster
runs in sandbox.sh.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from site_file import SiteFile, for_real_slurm, reduced

HERE = Path(__file__).resolve().parent
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
PYTHON = ["/usr/bin/python3", "-B"]
Fates = dict[str, str]


def output(*words: object) -> str:
    return subprocess.check_output([str(word) for word in words], text=True)


def run_workload(site: SiteFile, sandbox: list[object], cluster: list[object]) -> Fates:
    """`sandbox` has the arguments of sandbox.sh. `cluster` is the command that starts the nodes."""
    memory = ["--memory"] if "realmemory" in site.text.lower() else []
    workload = [*PYTHON, HERE / "site_workload.py", len(site.nodes), *memory]
    command = [*cluster, " ".join(site.nodes), *workload]
    return dict(json.loads(output(HERE / "sandbox.sh", *sandbox, HERE.parents[2], "--", *command)))


def on_slurm(site: SiteFile, folder: Path) -> Fates:
    for name, text in for_real_slurm(site, "/run/cluster").items():
        (folder / name).write_text(text)
    return run_workload(site, [CACHE / "xce/slurm-24.11/usr", folder], [HERE / "run_site.sh"])


def on_xce(site: SiteFile, folder: Path, built: Path) -> tuple[Fates, list[str]]:
    """Also returns the --accept options that the import needs."""
    (folder / "slurm.conf").write_text(site.text)
    fates = run_workload(site, ["/usr", folder, built], [*PYTHON, HERE / "run_imported.py", built])
    return fates, (folder / "accepted").read_text().split()


def compare(path: Path, built: Path) -> str:
    """Prints the differences, and returns "agrees", "refused" or "FAILED"."""
    with tempfile.TemporaryDirectory() as one, tempfile.TemporaryDirectory() as other:
        hostnames = [built / "slurm/xce-slurm", "scontrol", "show", "hostnames"]
        site = reduced(
            path.read_text(encoding="utf-8-sig"),
            lambda hosts: output(*hostnames, hosts).split(),
        )
        theirs = on_slurm(site, Path(one))
        ours, accepted = on_xce(site, Path(other), built)
    differences = [
        f"  sbatch {request}: {ours.get(request)}, but in Slurm: {theirs.get(request)}"
        for request in sorted(theirs.keys() | ours.keys())
        if ours.get(request) != theirs.get(request)
    ]
    verdict = "agrees" if not differences else "refused" if accepted else "FAILED"
    needs = f", and the import needs {' '.join(accepted)}" if accepted else ""
    print(f"{verdict} {path}: {len(differences)} of {len(theirs)} results differ{needs}")
    print(*differences, sep="\n", end="\n" * bool(differences), flush=True)
    return verdict


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev compare slurm", description=__doc__)
    parser.add_argument("--sites", type=Path, nargs="+", required=True, metavar="FILE")
    parser.add_argument("--built", type=Path, default="bazel-bin", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    subprocess.run([HERE.parent / "diff/fetch_slurm.sh"], check=True)
    verdicts = []
    for path in arguments.sites:
        try:
            verdicts.append(compare(path, arguments.built.resolve()))
        except (OSError, ValueError, subprocess.CalledProcessError) as error:
            print(f"FAILED {path}: {error}", flush=True)
            verdicts.append("FAILED")
    failed = verdicts.count("FAILED")
    print(f"{verdicts.count('agrees')} agree, and {verdicts.count('refused')} need --accept")
    print(f"{len(verdicts) - failed} passed, {failed} failed")
    return int(failed != 0)


if __name__ == "__main__":
    sys.exit(main())
