#!/usr/bin/python3
"""record_0_1.py TREE: records kept/0.1 with the programs of release 0.1. Run it as root.

TREE is a checkout of b5722cf in which this has been built:
bazel build //controller:xce_controller //scheduler:xce_scheduler //worker:xcecd //cli:xce
"""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from programs import MEMBERS, NOBODY, Programs, peers_flag, wait_until

HERE = Path(__file__).resolve().parent
KEPT = HERE / "kept" / "0.1"
DIRECTORY = Path("/tmp/xce-0.1")  # appears in the recorded jobs
WORK = DIRECTORY / "work"
BINARIES = [
    "cli/xce",
    "controller/xce_controller",
    "scheduler/xce_scheduler",
    "worker/xcecd",
    "worker/shepherd/xce_shepherd",
]
REPLAY_SEEDS = 12


def pack(archive: str, directory: Path, names: list[str]) -> None:
    tar = ["tar", "-C", str(directory), "--sort=name", "--owner=0", "--group=0"]
    subprocess.run([*tar, "-I", "xz --lzma2=dict=64M", "-cf", KEPT / archive, *names], check=True)


def record_replay(tree: Path) -> None:
    """Links record_replay.cc with the release's objects, and runs it."""
    built = tree / "bazel-bin"
    objects = [
        *built.glob("controller/state/_objs/state/*.o"),
        *built.glob("controller/service/_objs/*/state_codec.pic.o"),
        *(o for part in ("model", "wire", "schema") for o in built.glob(f"libxce/{part}/**/*.o")),
    ]
    includes = [f"-I{path}" for path in (tree, tree / "libxce/include", built)]
    # Only this header may come from the current tree.
    header = DIRECTORY / "include/e2e/features/formats/replay.h"
    header.parent.mkdir(parents=True)
    shutil.copy(HERE / header.name, header)
    (DIRECTORY / "include/model").symlink_to(tree / "libxce")  # where 0.1 has model/wire/
    libraries = ["capnp", "kj", "absl_statusor", "absl_status", "absl_strings", "absl_cord"]
    libraries += ["absl_bad_optional_access", "absl_bad_variant_access", "absl_throw_delegate"]
    program = DIRECTORY / "record_replay"
    compiler = ["g++", "-std=c++17", *includes, f"-I{DIRECTORY}/include", "-o", str(program)]
    sources = [HERE / "record_replay.cc", *objects]
    subprocess.run([*compiler, *sources, *(f"-l{name}" for name in libraries)], check=True)
    logs = DIRECTORY / "replay"
    logs.mkdir()
    subprocess.run([program, logs, str(REPLAY_SEEDS)], check=True)
    pack("replay.tar.xz", logs, sorted(path.name for path in logs.iterdir()))


class Recording(Programs):
    """Three controllers, two workers and a scheduler of release 0.1."""

    def __init__(self) -> None:
        super().__init__(DIRECTORY / "bin", DIRECTORY, list(MEMBERS.values()))
        self.joined: set[int] = set()
        self.described: list[str] = []  # the arguments of `xce job` to record

    def controller(self, node: int, snapshots: bool = False) -> None:
        args = ["--id", str(node), "--listen", MEMBERS[node], *peers_flag([1, 2])]
        args += ["--election-timeout-ms", "4000"]  # the primary stays, also on a busy machine
        args += ["--snapshot-log-bytes", "4096" if snapshots else "0", "--snapshot-trailing", "0"]
        self.start_controller(f"c{node}", args + (["--join"] if node in self.joined else []))

    def submit(self, name: str, script: str, *options: str, user: int | None = None) -> int:
        args = ["submit", "--name", name, "--workdir", str(WORK), "--export-none", *options]
        job = self.xce(*args, "--", "sh", "-c", script, user=user)
        self.described.append(f"{job['job_id']}[0]" if job["array"] else str(job["job_id"]))
        return int(job["job_id"])

    def submit_waiting(self, name: str, *options: str) -> int:
        """Starts a job that exits with 7 once the file end-NAME exists."""
        job = self.submit(name, f"until [ -e end-{name} ]; do sleep 0.1; done; exit 7", *options)
        self.wait_for_state(job, "RUNNING")
        return job

    def take_snapshot(self, node: int) -> None:
        """Makes a standby save its state and shorten its log; it takes no snapshot afterwards."""
        applied = self.xce("cluster", "status")["applied"]
        self.kill(f"c{node}")
        first_segment = min((DIRECTORY / f"c{node}/log").glob("segment-*"))
        self.controller(node, snapshots=True)

        def saved() -> bool:
            self.xce("queue", "modify", "default", "--priority", "1")  # one more log entry
            names = [path.stem for path in (DIRECTORY / f"c{node}/snapshots").glob("*.snap")]
            return any(int(name) >= applied for name in names)

        wait_until(f"a snapshot of controller {node}", saved)
        wait_until(f"a shorter log of controller {node}", lambda: not first_segment.exists())
        self.kill(f"c{node}")
        self.controller(node)

    def form_cluster(self) -> None:
        """Controller 1 is a founder, 2 is replaced, and 3 is added and keeps its whole log."""
        self.controller(1)
        self.controller(2)
        self.joined.add(3)
        self.controller(3)
        self.xce("cluster", "add", f"3={MEMBERS[3]}")
        self.make_primary(3)
        self.kill("c2")
        shutil.rmtree(DIRECTORY / "c2")
        self.joined.add(2)
        self.controller(2)
        self.xce("cluster", "replace", "2")
        self.start("scheduler", "scheduler/xce_scheduler", ["--name", "sched1"])
        self.start_worker(1, ["--gres", "gpu:2"])
        self.start_worker(2, ["--gres", "tape:1"])
        wait_until("two hosts", lambda: len(self.xce("hosts")["hosts"]) == 2)

    def define_queues(self) -> None:
        limits = ["--default-time", "10m", "--max-time", "2h", "--max-running", "50"]
        limits += ["--max-running-per-user", "20", "--max-cpus-per-user", "64"]
        limits += ["--max-pending-per-user", "1000", "--allow-users", "root,nobody"]
        self.xce("queue", "add", "night", "--priority", "5", "--preemptible", "yes", *limits)
        self.xce("queue", "stop", "night")
        self.xce("queue", "add", "closed")
        self.xce("queue", "close", "closed")
        when = ["--start", "2100-01-01 09:00", "--duration", "1h", "--cpus", "2"]
        self.xce("reservation", "create", "exam", "--hosts", "host1", "--users", "nobody", *when)

    def fill_history(self) -> None:
        """Runs jobs to each end; then so many others end that these are archived."""
        ends = "case $XCE_ARRAY_INDEX in 0) ;; 1) exit 3;; 2) sleep 60;; esac"
        array = self.submit("ended", ends, "--array", "0-2", "--time", "1", "--submit-key", "old")
        parent = self.submit_waiting("parent", "--nodes", "2", "--env", "A=two words")
        self.xce("submit", "--wait", "--workdir", str(WORK), "--export-none", "--", "true")
        self.try_xce("run", "--job", str(parent), "--all-hosts", "--", "true")
        (WORK / "end-parent").touch()
        lost = self.submit("lost", "kill -9 $PPID")
        self.wait_for_state(parent, "FAILED")
        self.wait_for_state(f"{array}[2]", "TIMEOUT")
        self.wait_for_state(lost, "LOST")
        script = DIRECTORY / "large.sh"
        for number in range(9):  # more than one segment of the log
            script.write_text(f"#!/bin/sh\n# {number}\n" + "# filler\n" * 111_000)
            job = self.xce("submit", "--hold", "--export-none", str(script))["job_id"]
            self.xce("kill", str(job))
        self.described.append(str(job))
        many = self.submit("many", "true", "--hold", "--array", "0-10049", user=NOBODY)
        self.submit("over-budget", "true", "--hold", user=NOBODY)
        self.xce("kill", str(many))

    def submit_what_is_now_refused(self, tag: str) -> None:
        job = self.submit(f"priority-{tag}", "true", "-q", "night", "-p", "7", user=NOBODY)
        self.xce("modify", str(job), "--priority", "9", "--op-key", f"raise-{tag}", user=NOBODY)
        self.xce("hold", str(job))
        self.xce("release", str(job), user=NOBODY)
        self.submit(tag * 100, "true", "--hold")
        self.xce("kill", str(self.submit(f"killed-{tag}", "true", "--hold")))

    def submit_waiting_jobs(self) -> None:
        full = ["--queue", "night", "--cpus", "2", "--memory", "100M", "--gres", "gpu:1"]
        full += ["--exclusive", "--requeue", "--time", "5m", "--warn", "USR1@30", "--priority=-3"]
        full += ["--input", "/dev/null", "--output", "%x.%j.out", "--error", "%x.%j.err"]
        full += ["--env", "A=1", "--comment", "with everything", "--submit-key", "full"]
        first = self.submit("full", "true", *full)
        self.submit("dependent", "true", "--afterok", str(first), "--singleton")
        self.submit("held-array", "exit 5", "--hold", "--array", "0-8:2,20%2")
        waiting = self.submit("waiting-array", "true", "--array", "0-9", "--after", str(first))
        self.xce("hold", f"{waiting}[3]")
        self.xce("kill", f"{waiting}[6]")
        self.xce("modify", f"{waiting}[8]", "--priority", "2")
        again = self.submit("requeued", "true")
        self.wait_for_state(again, "COMPLETED")
        self.xce("requeue", str(again), "--op-key", "once")
        self.wait_for_state(again, "COMPLETED")

    def stop_with_jobs_running(self) -> None:
        """Leaves host1 with an unsent report, an end that only a shepherd saw, and running jobs."""
        self.kill("w2")
        self.wait_for_state(self.submit("starting", "true", "--gres", "tape:1"), "STARTING")
        self.xce("drain", "host2", "--reason", "a fan is loud")
        unreported, finished = self.submit_waiting("unreported"), self.submit_waiting("finished")
        running = self.submit_waiting("running", "--gres", "gpu:2")
        step = subprocess.Popen(
            [self.binaries / "cli/xce", "run", "--job", str(running), "--", "sleep", "600"],
            env=self.env,
            cwd=WORK,
        )
        wait_until("the step", lambda: self.try_xce("job", str(running + 1)).returncode == 0)
        self.wait_for_state(running + 1, "RUNNING")
        step.kill()
        step.wait()
        array = self.submit("running-array", "sleep 600", "--array", "0-3%2")
        self.wait_for_state(f"{array}[0]", "RUNNING")
        self.wait_for_state(f"{array}[1]", "RUNNING")
        self.xce("suspend", f"{array}[1]")
        self.wait_for_state(f"{array}[1]", "SUSPENDED")
        self.kill("scheduler", "c1", "c2", "c3")

        outbox = DIRECTORY / "w1/outbox"
        reports = outbox.read_bytes().count(b"peak_memory_kb")
        (WORK / "end-unreported").touch()
        wait_until(
            f"the report of job {unreported}",
            lambda: outbox.read_bytes().count(b"peak_memory_kb") > reports,
        )
        self.kill("w1")
        (WORK / "end-finished").touch()
        status = DIRECTORY / f"w1/jobs/{finished}.1/status"
        wait_until(f"the end of job {finished}", lambda: b"FAILED" in status.read_bytes())

    def answers(self) -> str:
        commands = ["jobs --all", "history --limit 0", "hosts", "queues", "reservation list"]
        commands += [f"job {job}" for job in self.described]
        return json.dumps({command: self.xce(*command.split()) for command in commands})


def record_cluster() -> None:
    cluster = Recording()
    cluster.form_cluster()
    cluster.define_queues()
    cluster.fill_history()
    cluster.take_snapshot(1)
    cluster.submit_what_is_now_refused("one")
    cluster.submit_waiting_jobs()
    cluster.take_snapshot(2)
    cluster.submit_what_is_now_refused("two")
    cluster.stop_with_jobs_running()
    for node in MEMBERS:
        cluster.controller(node)
    (DIRECTORY / "answers.json").write_text(cluster.answers())
    cluster.kill("c1", "c2", "c3")
    stopped = DIRECTORY / "stopped"  # copied first, because a backup makes a snapshot
    for node in MEMBERS:
        name = f"c{node}"
        shutil.copytree(DIRECTORY / name, stopped / name, ignore=shutil.ignore_patterns("LOG*"))
        cluster.controller(node)
    cluster.xce("cluster", "backup", str(DIRECTORY / "backup"))
    cluster.kill("c1", "c2", "c3")
    for name in ("backup", "w1", "answers.json"):
        (DIRECTORY / name).rename(stopped / name)
    pack("data.tar.xz", stopped, ["c1", "c2", "c3", "backup", "w1", "answers.json"])


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if os.getpid() != 1:  # every process ends with this one, and the host's name stays out
        namespaces = ["--net", "--uts", "--pid", "--mount-proc", "--fork", "--kill-child"]
        os.execvp("unshare", ["unshare", *namespaces, sys.executable, *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["hostname", "recorder"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "none", "/sys/fs/cgroup"], check=True)  # none are used
    tree = Path(sys.argv[1]).resolve()
    KEPT.mkdir(exist_ok=True)
    WORK.mkdir(parents=True)
    WORK.chmod(0o777)
    for name in BINARIES:  # where the user nobody can run them
        (DIRECTORY / "bin" / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(tree / "bazel-bin" / name, DIRECTORY / "bin" / name)
    record_cluster()
    record_replay(tree)
    shutil.rmtree(DIRECTORY)


if __name__ == "__main__":
    main()
