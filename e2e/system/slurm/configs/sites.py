#!/usr/bin/env python3
"""Runs one workload on Slurm with a site's slurm.conf, and on XCE after importing that file.

A file fails if the results differ although the import applies it without --accept.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from imported import Launcher, accept_options
from site_file import SiteFile, for_real_slurm, reduced

HERE = Path(__file__).resolve().parent
Fates = dict[str, str]


def output(*words: object, folder: Path, env: dict[str, str] | None = None) -> str:
    command = [str(word) for word in words]
    return subprocess.check_output(command, cwd=folder, env=env, text=True)


def workload(site: SiteFile) -> list[object]:
    memory = ["--memory"] if "realmemory" in site.text.lower() else []
    return ["/usr/bin/python3", "-B", HERE / "site_workload.py", len(site.nodes), *memory]


def on_slurm(site: SiteFile, folder: Path) -> Fates:
    for name, text in for_real_slurm(site, "/run/cluster").items():
        (folder / name).write_text(text)
    slurm = [HERE.parent / "diff/real_slurm.sh", "--no-daemons", HERE / "run_site.sh"]
    return dict(
        json.loads(output(*slurm, folder, " ".join(site.nodes), *workload(site), folder=folder))
    )


def on_xce(site: SiteFile, folder: Path, built: Path) -> tuple[Fates, list[str]]:
    """Also returns the --accept options that the import needs."""
    (folder / "slurm.conf").write_text(site.text)
    (folder / "bin").mkdir()
    for name in ("sbatch", "scancel", "sinfo", "squeue"):
        (folder / "bin" / name).symlink_to(built / "slurm/xce-slurm")
    path = f"{folder / 'bin'}:{os.defpath}"
    launcher = Launcher(folder, built, {"HOME": str(folder), "PATH": path})
    env = {**launcher.env, "XCE_MASTERS": launcher.masters}
    command = [built / "cli/xce", "import", "slurm.conf", "--slurm-release=24.11", "--json"]
    try:
        launcher.start_controller("c1")
        launcher.start_scheduler("scheduler")
        preview = output(*command, "--worker-settings=workers", folder=folder, env=env)
        accepted = accept_options(json.loads(preview)["import"])
        output(*command, "--apply", *accepted, folder=folder, env=env)
        for node in site.nodes:
            launcher.config = str(folder / f"workers/{node}.toml")
            launcher.start_worker(node, "--cgroup=none", "--jobs-as-root")
        return dict(json.loads(output(*workload(site), folder=folder, env=env))), accepted
    finally:
        launcher.close()


def compare(path: Path, built: Path) -> str:
    """Prints the differences, and returns "agrees", "refused" or "FAILED"."""
    with tempfile.TemporaryDirectory() as one, tempfile.TemporaryDirectory() as other:
        hostnames = [built / "slurm/xce-slurm", "scontrol", "show", "hostnames"]
        site = reduced(
            path.read_text(encoding="utf-8-sig"),
            lambda hosts: output(*hostnames, hosts, folder=Path(one)).split(),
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
            verdicts.append(compare(path, arguments.built.absolute()))
        except (OSError, ValueError, subprocess.CalledProcessError) as error:
            print(f"FAILED {path}: {error}", flush=True)
            verdicts.append("FAILED")
    failed = verdicts.count("FAILED")
    print(f"{verdicts.count('agrees')} agree, and {verdicts.count('refused')} need --accept")
    print(f"{len(verdicts) - failed} passed, {failed} failed")
    return int(failed != 0)


if __name__ == "__main__":
    sys.exit(main())
