#!/usr/bin/env python3
"""Short jobs share shepherds and cgroups, stay apart, and keep to a budget of system calls."""

import collections
import json
import re
import signal
import subprocess
import tempfile
from pathlib import Path

import machine
from machine import HOME, ClusterTest, wait_until

TASKS = 200
# Per job. The first two are for the cheapest job, because a busy machine makes others look long.
SHEPHERD_CALLS = 80
CALLS_BEFORE_EXEC = 45
WORKER_CALLS = 120  # the daemon and its launcher
WORKER_SYNCS = 3  # launch, start and end, if no two jobs share one
CALL = re.compile(r"(\d+) +(\w+)\((.*)")

# Prints its shepherd, its cgroups and its memory limit without starting another process.
REPORT = r"""#!/bin/sh
while IFS=: read -r _ controller path; do
  case $controller in
    memory) file=/sys/fs/cgroup/memory$path/memory.limit_in_bytes ;;
    '') file=/sys/fs/cgroup$path/memory.max ;;
    *) continue ;;
  esac
  [ -e "$file" ] || continue
  read -r limit < "$file"
  echo "$XCE_JOB_ID $PPID ${path##*/} $limit" >> reports
done < /proc/self/cgroup
exit $((XCE_ARRAY_INDEX % 10 == 0))
"""


def children(pid):
    found = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True, check=False)
    return [int(child) for child in found.stdout.split()]


def threads(pid):
    return {int(task.name) for task in Path(f"/proc/{pid}/task").iterdir()}


def names(calls):
    return [name for name, _ in calls]


class ShortJobsTest(ClusterTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.worker = cls.start_worker("n1")
        (cls.launcher,) = children(cls.worker.pid)

    def setUp(self):
        self.wait_until_idle()

    def wait_until_idle(self):
        wait_until("the shepherds to exit", lambda: not children(self.launcher))

    def trace(self, *options):
        """Traces the worker and all that it starts. Returns the tracer and its output file."""
        output = Path(self.enterContext(tempfile.TemporaryDirectory())) / "trace"
        pids = [f"-p{self.worker.pid}", f"-p{self.launcher}"]
        tracer = subprocess.Popen(["strace", "-f", "-qq", "-o", output, *options, *pids])
        self.addCleanup(tracer.wait)
        self.addCleanup(tracer.terminate)

        def is_traced(pid):
            return f"TracerPid:\t{tracer.pid}\n" in Path(f"/proc/{pid}/status").read_text()

        wait_until("strace", lambda: all(map(is_traced, [self.worker.pid, self.launcher])))
        return tracer, output

    def run_arrays(self, *arguments):
        """Runs one array for each string of arguments, at once, and returns the tasks by ID."""
        submit = f"xce submit --quiet --array 1-{TASKS // len(arguments)} -o /dev/null"
        arrays = [int(self.sh(f"{submit} {each}").split()[0]) for each in arguments]
        ids = [array + 1 + i for array in arrays for i in range(TASKS // len(arguments))]
        self.attempt("xce wait " + " ".join(map(str, ids)))
        jobs = json.loads(self.sh("xce jobs --all --limit 10000 --json 2> /dev/null"))["jobs"]
        return {job["id"]: job for job in jobs if job["id"] in ids}

    def test_jobs_that_share_a_shepherd_have_their_own_cgroup_limit_and_result(self):
        if self.host("n1")["enforces"]["memory"] != "cgroup":
            self.fail("no memory cgroups here")
        (HOME / "report").write_text(REPORT)
        jobs = self.run_arrays("--memory 64M report", "--memory 96M report")
        reports = [line.split() for line in (HOME / "reports").read_text().splitlines()]
        self.assertCountEqual([int(report[0]) for report in reports], list(jobs))
        self.assertLess(len({report[1] for report in reports}), TASKS, "no shepherd was reused")
        for job_id, _, cgroup, limit in reports:
            job = jobs[int(job_id)]
            self.assertRegex(cgroup, rf"^job\.{job_id}\.1\.")
            self.assertEqual(int(limit), job["memory_mb"] << 20)
            self.assertEqual(job["exit_code"], int(job["array_index"] % 10 == 0))
        self.wait_until_idle()
        suffix = reports[0][2].rsplit(".", 1)[1]
        left = machine.as_root(f"find /sys/fs/cgroup -name 'job.*.{suffix}' 2> /dev/null || true")
        self.assertEqual(left, "")

    def test_a_result_that_the_worker_does_not_collect_is_synced(self):
        _, output = self.trace()
        launcher = self.launcher
        self.addCleanup(self.worker.send_signal, signal.SIGCONT)
        self.addCleanup(machine.as_root, f"kill -CONT {launcher}")
        machine.as_root(f"kill -STOP {launcher}")
        job = self.sh("xce submit --quiet -o /dev/null -- /bin/true")
        asked = re.compile(rf'sendto\(\d+, "{job}\.1"')
        wait_until("the launch", lambda: asked.search(output.read_text()))
        self.worker.send_signal(signal.SIGSTOP)
        machine.as_root(f"kill -CONT {launcher}")
        named = re.compile(rf'^(\d+) +prctl\(PR_SET_NAME, "xce-job-{job}"', re.MULTILINE)
        wait_until("the shepherd", lambda: named.search(output.read_text()))
        shepherd = named.search(output.read_text())[1]
        exited = re.compile(rf"^{shepherd} +exit_group", re.MULTILINE)
        wait_until("its exit", lambda: exited.search(output.read_text()))
        calls = [m[2] for m in CALL.finditer(output.read_text()) if m[1] == shepherd]
        self.assertEqual([c for c in calls if c in ("pwrite64", "fdatasync")][-1], "fdatasync")

    def test_a_job_whose_end_is_seen_before_its_start_has_no_negative_run_time(self):
        self.trace("--inject=wait4:delay_enter=500ms", "--inject=recvfrom:delay_exit=5ms")
        job = self.sh("xce submit --quiet -o /dev/null -- /bin/true")
        self.sh(f"xce wait {job}")
        usage = json.loads(self.sh(f"xce job {job} --json"))["usage"]
        self.assertLess(usage["wall_ms"], 3_600_000)

    def test_a_true_job_keeps_to_its_budget_of_system_calls_and_syncs(self):
        tracer, output = self.trace()
        jobs = self.run_arrays("-- /bin/true")
        self.assertEqual([job["state"] for job in jobs.values()], ["COMPLETED"] * TASKS)
        daemon = threads(self.worker.pid) | {self.launcher}
        self.wait_until_idle()
        tracer.terminate()
        tracer.wait()
        by_process = collections.defaultdict(list)
        for match in CALL.finditer(output.read_text()):
            by_process[int(match[1])].append((match[2], match[3]))

        worker, shepherds, starts = [], [], []
        for pid, calls in by_process.items():
            begins = [i for i, (_, rest) in enumerate(calls) if '"xce-job-' in rest]
            if pid in daemon:
                worker += names(calls)
            elif begins:
                spans = zip(begins, [*begins[1:], None], strict=True)
                shepherds += [names(calls[begin:end]) for begin, end in spans]
            elif "execve" in names(calls):
                starts.append(names(calls).index("execve"))
        self.assertEqual((len(shepherds), len(starts)), (TASKS, TASKS))
        cheapest = min(shepherds, key=len)
        print(f"calls per job: {len(cheapest)}, {min(starts)}, {len(worker) / TASKS}")
        self.assertLessEqual(len(cheapest), SHEPHERD_CALLS, cheapest)
        self.assertLessEqual(min(starts), CALLS_BEFORE_EXEC)
        self.assertLessEqual(len(worker), WORKER_CALLS * TASKS, collections.Counter(worker))
        self.assertLessEqual(worker.count("fdatasync"), WORKER_SYNCS * TASKS)
        self.assertEqual({calls.count("fdatasync") for calls in shepherds}, {1}, "of the result")


if __name__ == "__main__":
    machine.main()
