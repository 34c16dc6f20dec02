"""Runs the commands that the manual gives for a backup and a restore."""

import json
import re
import secrets
import stat

import node
from control_plane import wait_for
from release import CHART, CONTROLLERS, Release, expect

PAGE = CHART.parents[2] / "docs/admin/kubernetes.md"


def restore(release: Release) -> None:
    """The manual's backup and restore bring the jobs back after the loss of all volumes."""
    [back_up] = _scripts("Back up")
    stop, prepare, start, add, release_jobs = _scripts("Restore")
    sh = release.plane.sh
    gate = f"gate-{secrets.token_hex(4)}"
    finished = release.submit("true")
    expect(release.result(finished), ("COMPLETED", 1), "the job before the backup")
    running = release.submit(f"until [ -e {gate} ]; do sleep 2; done")
    release.wait_until_running(running)
    pending = int(release.as_user(f"sbatch --parsable --mem=50M -d afterok:{running} --wrap true"))
    sh(back_up)
    mode = stat.S_IMODE((release.plane.work / "xce.backup").stat().st_mode)
    expect(mode, 0o600, "the backup's mode")

    # Kubernetes starts the controllers on new volumes, where they found an empty cluster.
    claims = (f"pvc/data-{name}" for name in CONTROLLERS)
    release.plane.kubectl("delete", *claims, *(f"pod/{name}" for name in CONTROLLERS))
    _wait_until_running(release)
    release.plane.kubectl("wait", "pod", *CONTROLLERS, "--for=condition=Ready", "--timeout=20m")
    jobs = json.loads(release.as_admin("jobs", "--all", "--json"))["jobs"]
    expect(jobs, [], "the jobs after the loss")

    sh(stop)
    wait_for("the new pods", lambda: len(_statuses(release)) == len(CONTROLLERS))
    sh(prepare)
    sh(start)
    _wait_until_running(release)
    sh(add)
    release.wait_until_ready()
    expect(release.result(finished), ("COMPLETED", 1), "the job that had finished")
    release.machine.sh(f"touch {node.HOME}/user/{gate}")
    expect(release.result(running), ("COMPLETED", 1), "the job that ran across the restore")
    held = sh(release_jobs)
    expect(bool(re.search(rf"^ *{pending} ", held, re.MULTILINE)), True, f"job {pending} in {held}")
    expect(release.result(pending), ("COMPLETED", 1), "the job that was pending")
    expect(release.as_user("xce run -- id -un"), "user", "a new job")


def _scripts(section: str) -> list[str]:
    """Returns the blocks of commands in a section of the page."""
    text = PAGE.read_text().split(f"\n## {section}\n")[1].split("\n## ")[0]
    return re.findall(r"```sh\n(.*?)```", text, re.DOTALL)


def _statuses(release: Release) -> list[str]:
    """Returns the column STATUS of the controllers' pods."""
    table = release.plane.kubectl("get", "pods", *CONTROLLERS, "--no-headers", "--ignore-not-found")
    return [row.split()[2] for row in table.splitlines()]


def _wait_until_running(release: Release) -> None:
    wait_for("the controllers to run", lambda: _statuses(release) == ["Running"] * len(CONTROLLERS))
