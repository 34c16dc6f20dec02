#!/usr/bin/env python3
"""Runs cases with the Slurm commands on PATH and reports what a user can observe.

As a program, it reads one case per line and prints one answer per line, both as JSON. The cluster
must be idle, because other jobs would change the placement.
"""

import json
import os
import pathlib
import re
import resource
import signal
import subprocess
import sys
import tempfile
import time

from case import Case, words

# Keys such as "job.SLURM_NTASKS" and "step1.tasks". A value that varies lists each task's.
Answer = dict[str, str]

VARIABLES = """
    SLURM_NTASKS SLURM_NPROCS SLURM_NNODES SLURM_JOB_NUM_NODES SLURM_TASKS_PER_NODE
    SLURM_JOB_CPUS_PER_NODE SLURM_CPUS_ON_NODE SLURM_CPUS_PER_TASK SLURM_NTASKS_PER_NODE
    SLURM_NTASKS_PER_SOCKET SLURM_NTASKS_PER_GPU SLURM_MEM_PER_NODE SLURM_MEM_PER_CPU
    SLURM_MEM_PER_GPU SLURM_GPUS SLURM_GPUS_PER_NODE SLURM_GPUS_PER_TASK SLURM_CPUS_PER_GPU
    SLURM_GPUS_ON_NODE SLURM_JOB_GPUS SLURM_STEP_GPUS CUDA_VISIBLE_DEVICES SLURM_DISTRIBUTION
    SLURM_OVERCOMMIT SLURM_PROCID SLURM_LOCALID SLURM_NODEID SLURM_STEP_NUM_TASKS
    SLURM_STEP_TASKS_PER_NODE SLURM_JOB_NAME SLURM_JOB_PARTITION SLURM_ARRAY_TASK_ID
    SLURM_ARRAY_TASK_COUNT SLURM_ARRAY_TASK_MIN SLURM_ARRAY_TASK_MAX SLURM_ARRAY_TASK_STEP
    SLURM_EXPORT_ENV SLURMD_NODENAME HOSTNAME TMPDIR FOO BAR
""".split()
OF_PARTS = """
    SLURM_JOB_NAME SLURM_JOB_NUM_NODES SLURM_JOB_CPUS_PER_NODE SLURM_JOB_PARTITION SLURM_NTASKS
    SLURM_TASKS_PER_NODE SLURM_MEM_PER_NODE SLURM_CPUS_PER_TASK
""".split()
VARIABLES += ["SLURM_HET_SIZE", *(f"{name}_HET_GROUP_{i}" for i in range(3) for name in OF_PARTS)]
# What Slurm gives a prolog or an epilog, without the cluster's own name and files.
HOOK_VARIABLES = """
    CUDA_VISIBLE_DEVICES SLURM_HET_JOB_ID SLURM_JOBID SLURM_JOB_ACCOUNT SLURM_JOB_COMMENT
    SLURM_JOB_CONSTRAINTS SLURM_JOB_CORE_SPEC_COUNT SLURM_JOB_CORE_SPEC_TYPE SLURM_JOB_CPUS_PER_NODE
    SLURM_JOB_DERIVED_EC SLURM_JOB_END_TIME SLURM_JOB_EXIT_CODE SLURM_JOB_EXIT_CODE2 SLURM_JOB_GID
    SLURM_JOB_GPUS SLURM_JOB_ID SLURM_JOB_NODELIST SLURM_JOB_NTASKS SLURM_JOB_NUM_NODES
    SLURM_JOB_OVERSUBSCRIBE SLURM_JOB_PARTITION SLURM_JOB_RESTART_COUNT SLURM_JOB_START_TIME
    SLURM_JOB_STDERR SLURM_JOB_STDIN SLURM_JOB_STDOUT SLURM_JOB_UID SLURM_JOB_USER
    SLURM_JOB_WORK_DIR SLURM_NODELIST SLURM_PACK_JOB_ID SLURM_UID
""".split()
# Slurm lets some impossible steps wait forever. XCE does not, so its replay can be more patient.
PATIENCE = int(os.environ.get("SLURM_DIFF_PATIENCE", "1"))
COMMAND_LIMIT_S = 40 * PATIENCE
STEP_LIMIT_S = 15 * PATIENCE
# The reasons of a pending job that is about to start.
PASSING = ("None", "Resources", "Priority", "Dependency", "JobArrayTaskLimit", "ReqNodeNotAvail")
STUCK = "PD DependencyNeverSatisfied"


def host_limits() -> Answer:
    """The limits that the workers inherit, as the probe reports them."""
    kinds = {"stack": resource.RLIMIT_STACK, "files": resource.RLIMIT_NOFILE}
    soft = {name: resource.getrlimit(kind)[0] for name, kind in kinds.items()}
    return {name: "unlimited" if value < 0 else str(value) for name, value in soft.items()}


def _probe(log: pathlib.Path) -> str:
    """A script that appends one line about its process to the log. It starts no other process."""
    values = "|".join(f"{name}=${name}" for name in VARIABLES)
    return f"""#!/bin/sh
while read -r a b c d e f; do
  case "$b $c" in "stack size") stack=$d ;; "open files") files=$d ;; esac
done </proc/self/limits
while read -r a mask; do [ "$a" != Umask: ] || break; done </proc/self/status
echo "$1|{values}|stack=$stack|files=$files|umask=$mask" >>{log}
"""


def _job_script(case: Case, probe: pathlib.Path, log: pathlib.Path) -> str:
    lines = ["#!/bin/sh", *case.directives, f"{probe} job"]
    if any("$" in word for step in case.steps for one in step for word in one):
        lines.append(
            'set -- $(scontrol show hostnames "$SLURM_NODELIST"); FIRST=$1; for LAST; do :; done'
        )
    for i, step in enumerate(case.steps):
        lines.append(
            f"timeout -s KILL {STEP_LIMIT_S} srun {words(step)} {probe} step{i} </dev/null"
        )
        lines.append(f'echo "exit{i}|code=$?" >>{log}')
    return "\n".join([*lines, f"exit {case.exit_code}", ""])


def _run(command: str, folder: pathlib.Path) -> tuple[int | None, str, str]:
    """Exit code (None: it timed out), output and errors."""
    environment = {
        name: value
        for name, value in os.environ.items()
        if name in ("PATH", "HOME") or name.startswith("XCE_")
    }
    with subprocess.Popen(
        ["sh", "-c", command],
        cwd=folder,
        env=environment,
        text=True,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        start_new_session=True,
    ) as process:
        try:
            out, errors = process.communicate(timeout=COMMAND_LIMIT_S)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            return None, "", ""
        return process.returncode, out, errors


def _squeue(*options: str) -> list[str]:
    done = subprocess.run(["squeue", "-h", *options], capture_output=True, text=True, check=False)
    return done.stdout.splitlines()


def _wait_until_settled(passing: tuple[str, ...] = PASSING) -> bool:
    """Waits until every job has ended or is stuck. Returns whether none is left."""
    end = time.monotonic() + COMMAND_LIMIT_S + 20
    pause = 0.03
    while (rows := _squeue("-o", "%t %r")) and time.monotonic() < end:
        others = (row for row in rows if row != STUCK)
        if all(row.startswith("PD ") and not row[3:].startswith(passing) for row in others):
            break
        time.sleep(pause)
        pause = min(pause * 1.6, 0.6)
    return not rows


def _merge(who: str, processes: list[dict[str, str]]) -> Answer:
    answer = {}
    for name in processes[0]:
        values = [process[name] for process in processes]
        if any(values):
            answer[f"{who}.{name}"] = (
                values[0] if len(set(values)) == 1 else " ".join(v or "-" for v in values)
            )
    return answer


def _read_log(text: str) -> Answer:
    groups: dict[str, list[dict[str, str]]] = {}
    for line in text.splitlines():
        who, *pairs = line.split("|")
        groups.setdefault(who, []).append(dict(pair.split("=", 1) for pair in pairs))
    answer = {}
    for who, tasks in groups.items():
        if who.startswith("exit"):
            code = int(tasks[0]["code"])
            answer[f"step{who[4:]}.result"] = {0: "ok", 137: "waits"}.get(code, "refused")
            continue
        tasks.sort(
            key=lambda task: (int(task["SLURM_ARRAY_TASK_ID"] or 0), int(task["SLURM_PROCID"] or 0))
        )
        answer[f"{who}.tasks"] = str(len(tasks))
        for task in tasks:  # the choice of hosts is the scheduler's
            host = task.pop("SLURMD_NODENAME")
            task["HOSTNAME"] = (
                "own"
                if host and task["HOSTNAME"] == host
                else re.sub(r"^n\d$", "other", task["HOSTNAME"])
            )
            # XCE gives each job a directory of its own where Slurm names /tmp.
            task["TMPDIR"] = re.sub(r".*/xce-\d+-\w{6}$", "/tmp", task["TMPDIR"])
            task["rank_gap"] = (
                "" if task.pop("SLURM_PROCID") in ("", str(tasks.index(task)), "0") else "yes"
            )
        answer |= _merge(who, tasks)
    return answer


def _of_hook(path: pathlib.Path) -> dict[str, str]:
    pairs = (line.partition("=") for line in path.read_text().splitlines())
    return {name: value for name, _, value in pairs}


def _comparable(hook: dict[str, str], first_id: int, work: pathlib.Path) -> dict[str, str]:
    """Replaces the IDs, hosts, times and paths, which differ between any two runs."""
    found = {name: hook.get(name, "").replace(str(work), "WORK") for name in HOOK_VARIABLES}
    for name, value in found.items():
        if value and name.endswith(("JOB_ID", "JOBID")):
            found[name] = f"ID+{int(value) - first_id}"
        elif value and name.endswith("NODELIST"):
            command = ["scontrol", "show", "hostnames", value]
            hosts = subprocess.run(command, capture_output=True, text=True, check=True).stdout
            own = hook["SLURMD_NODENAME"]
            found[name] = ",".join("own" if host == own else "other" for host in hosts.split())
    start, end = found["SLURM_JOB_START_TIME"], found["SLURM_JOB_END_TIME"]
    if start and end:  # in a prolog, the end is that of the time limit
        past = int(start) <= int(end) <= time.time()
        found["SLURM_JOB_START_TIME"] = "START"
        found["SLURM_JOB_END_TIME"] = "past" if past else f"START+{int(end) - int(start)}"
    return found


def _read_hooks(folder: pathlib.Path, work: pathlib.Path) -> Answer:
    """What hook.sh has saved. A value that varies lists each host's, in the order of the parts."""
    answer = {}
    for who in ("prolog", "epilog"):
        hooks = [_of_hook(path) for path in folder.glob(f"{who}_slurmd.*")]
        hooks.sort(key=lambda hook: (int(hook["SLURM_JOB_ID"]), hook["SLURMD_NODENAME"]))
        if hooks:
            first_id = int(hooks[0]["SLURM_JOB_ID"])
            answer[f"{who}.runs"] = str(len(hooks))
            answer |= _merge(who, [_comparable(hook, first_id, work) for hook in hooks])
    return answer


def observe(case: Case) -> tuple[Answer, str]:
    """Returns the answer, and the messages of the commands, which are not compared."""
    with tempfile.TemporaryDirectory(prefix="slurm-diff.") as name:
        base = pathlib.Path(name)
        work, probe, script, log = base / "work", base / "probe", base / "job.sh", base / "log"
        work.mkdir()
        (base / "hooks").mkdir()
        log.touch()
        probe.write_text(_probe(log))
        script.write_text(_job_script(case, probe, log))
        for path in (probe, script):
            path.chmod(0o755)
        program = {"sbatch": f"--parsable {script}", "salloc": str(script), "srun": f"{probe} job"}
        limit = "limit() { sacctmgr -i modify user root where account=lab set $* >&2; }"
        start = [limit, "ulimit -Ss 8000; ulimit -Sn 900; umask 022", *case.setup]
        code, out, errors = _run(
            "\n".join([*start, f"exec {case.tool} {words(case.options)} {program[case.tool]}"]),
            work,
        )
        # With this limit, every task of an array is pending between two that run.
        one_at_a_time = ("AssocMaxJobsLimit",) if "limit MaxJobs=1" in case.setup else ()
        idle = _wait_until_settled(PASSING + one_at_a_time)
        answer = _read_log(log.read_text())
        ran = bool(answer) or code == 0
        answer["result"] = "waits" if code is None else f"exit {code}" if ran else "refused"
        if case.hooks:
            answer |= _read_hooks(base / "hooks", work)
        if case.tool == "sbatch" and code == 0:
            job = out.split()[-1]
            answer["states"] = " ".join(
                sorted(_squeue("-r", "-t", "all", "-j", job, "-o", "%T/%l"))
            )
            names = (
                re.sub(r"n\d", "HOST", path.name.replace(job, "ID", 1)) for path in work.iterdir()
            )
            if "job.SLURM_ARRAY_TASK_ID" not in answer or "%j" not in str(case):  # task IDs differ
                answer["files"] = " ".join(sorted(set(names)))
            errors += "".join(path.read_text() for path in work.iterdir())
        if not idle:
            _run("scancel -u root", work)
            _wait_until_settled()
        if any(line.startswith("limit ") for line in case.setup):
            _run(f"{limit}; limit MaxJobs=-1 MaxSubmitJobs=-1 MaxWall=-1", work)
        return answer, errors[:2000]


def main() -> None:
    for line in sys.stdin:
        print(json.dumps(observe(Case.from_json(line))), flush=True)


if __name__ == "__main__":
    main()
