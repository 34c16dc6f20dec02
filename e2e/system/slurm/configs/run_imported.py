"""run_imported.py BUILT NODES COMMAND...: XCE's counterpart of run_site.sh.

Imports ./slurm.conf into a new cluster, and runs the command there. Writes the --accept options
that the import needed to ./accepted. Run it only in sandbox.sh.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

from imported import Launcher, accept_options


def main() -> None:
    folder, built = Path.cwd(), Path(sys.argv[1])
    (folder / "bin").mkdir()
    for name in ("sbatch", "scancel", "sinfo", "squeue"):
        (folder / "bin" / name).symlink_to(built / "slurm/xce-slurm")
    path = f"{folder / 'bin'}:{os.defpath}"
    launcher = Launcher(folder, built, {"HOME": str(folder), "PATH": path})
    env = {**launcher.env, "XCE_MASTERS": launcher.masters}
    command = [str(built / "cli/xce"), "import", "slurm.conf", "--slurm-release=24.11", "--json"]
    try:
        launcher.start_controller("c1")
        launcher.start_scheduler("scheduler")
        preview = subprocess.check_output([*command, "--worker-settings=workers"], env=env)
        accepted = accept_options(json.loads(preview)["import"])
        (folder / "accepted").write_text(" ".join(accepted))
        subprocess.check_output([*command, "--apply", *accepted], env=env)
        for node in sys.argv[2].split():
            launcher.config = str(folder / f"workers/{node}.toml")
            launcher.start_worker(node, "--cgroup=none", "--jobs-as-root")
        subprocess.check_call(sys.argv[3:], env=env)
    finally:
        launcher.close()


if __name__ == "__main__":
    main()
