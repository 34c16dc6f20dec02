#!/usr/bin/python3
"""record_0_7.py TREE: records kept/0.7/cluster.tar.xz with the programs of 0.7. Run it as root.

TREE is a checkout of 541ed750 in which ./dev build //packaging:programs has run. The cluster has
jobs of every base release. Controller 2 has a snapshot from the middle of its log. Only controller
1 has the last entry, which submits the job "tail" and was never acknowledged.
"""

import json
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from programs import MEMBERS, Programs, peers_flag, wait_until

ARCHIVE = Path(__file__).resolve().parent / "kept/0.7/cluster.tar.xz"
DIRECTORY = Path("/tmp/xce-0.7")  # appears in the recorded jobs


class Recording(Programs):
    """Three controllers, a worker and a scheduler of release 0.7."""

    def controller(self, node: int, snapshot_bytes: int = 0) -> None:
        args = ["--id", str(node), "--listen", MEMBERS[node], *peers_flag(list(MEMBERS))]
        args += ["--election-timeout-ms", "4000", "--snapshot-log-bytes", str(snapshot_bytes)]
        self.start_controller(f"c{node}", args)

    def submit(self, name: str, script: str, *options: str) -> int:
        args = ["submit", "--name", name, "--export-none", *options, "--", "sh", "-c", script]
        return int(self.xce(*args)["job_id"])

    def submit_under(self, base: str) -> None:
        self.xce("cluster", "base-release", base)
        self.wait_for_state(self.submit(f"ended-{base}", "true"), "COMPLETED")
        self.submit(f"held-{base}", "true", "--hold")
        self.submit(f"singleton-{base}", "true", "--hold", "--singleton", "--array", "1-3")

    def has_in_log(self, node: int, text: bytes) -> bool:
        files = (self.directory / f"c{node}").rglob("*")
        return any(file.is_file() and text in file.read_bytes() for file in files)

    def leave_unreported_result(self) -> None:
        job = self.submit("unreported", "until [ -e end ]; do sleep 0.1; done; exit 7")
        self.wait_for_state(job, "RUNNING")
        self.kill("w1", "s1")
        (self.directory / "end").touch()
        shepherds = ["pgrep", "--runstates", "D,R,S", "-f", "shepherd"]
        wait_until("the job's end", lambda: subprocess.run(shepherds, check=False).returncode == 1)

    def leave_uncommitted_entry(self) -> None:
        for name in ("c2", "c3"):
            self.running[name].send_signal(signal.SIGSTOP)
        submit = ["submit", "--name", "tail", "--submit-key", "uncommitted", "--export-none"]
        self._launcher.start("client", "cli/xce", *submit, "--hold", "--", "true")
        wait_until("the entry", lambda: self.has_in_log(1, b"uncommitted"))
        self.kill(*self.running)
        if self.has_in_log(2, b"uncommitted") or self.has_in_log(3, b"uncommitted"):
            sys.exit("a standby has the last entry")


def record(tree: Path) -> None:
    cluster = Recording(tree / "bazel-bin", DIRECTORY, list(MEMBERS.values()))
    for node in MEMBERS:
        cluster.controller(node, snapshot_bytes=4096 if node == 2 else 0)
    cluster.start("s1", "scheduler/xce_scheduler", [])
    cluster.start_worker(1, ["--jobs-as-root"])
    cluster.make_primary(1)
    wait_until("version 0.7", lambda: cluster.xce("cluster", "status")["version"] == "0.7")
    for base in ("0.6", "0.6+0.5"):
        cluster.submit_under(base)
    wait_until("a snapshot", lambda: any((DIRECTORY / "c2/snapshots").iterdir()))
    cluster.kill("c2")
    cluster.controller(2)
    for base in ("0.5", "0.4"):
        cluster.submit_under(base)
    cluster.leave_unreported_result()
    (DIRECTORY / "jobs.json").write_text(json.dumps(cluster.xce("jobs", "--all")["jobs"]))
    cluster.leave_uncommitted_entry()
    tar = ["tar", "-C", str(DIRECTORY), "--sort=name", "--owner=0", "--group=0", "--exclude=LOG*"]
    subprocess.run([*tar, "-cJf", ARCHIVE, "c1", "c2", "c3", "w1", "jobs.json"], check=True)


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if os.getpid() != 1:  # every process ends with this one, and the host's name stays out
        namespaces = ["--net", "--uts", "--pid", "--mount-proc", "--fork", "--kill-child"]
        os.execvp("unshare", ["unshare", *namespaces, sys.executable, *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["hostname", "recorder"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "none", "/sys/fs/cgroup"], check=True)  # none are used
    DIRECTORY.mkdir()
    record(Path(sys.argv[1]).resolve())
    shutil.rmtree(DIRECTORY)


if __name__ == "__main__":
    main()
