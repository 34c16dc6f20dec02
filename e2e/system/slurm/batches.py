#!/usr/bin/env python3
"""Commands on many jobs send few requests, and still report each refusal."""

import json
import pathlib
import re
import sys

import cases
from checks import AS_NOBODY, eventually, expect, submit

TASKS = 1200
MANY = 110  # just enough for batches
MAX_REQUESTS = 40
PING = "\\377" * 8  # its sequence number, as strace shows it


def run_counted(folder: pathlib.Path, command: str, code: int = 0, refusals: int = 0) -> list[str]:
    """Returns the command's lines, after checking how many requests it has sent."""
    # LeakSanitizer refuses to run in a traced process.
    traced = f"LSAN_OPTIONS=detect_leaks=0 strace -f -qq -s 80 -e trace=sendto -o sent {command}"
    said = cases.sh(traced, folder, code=code)
    sent = (folder / "sent").read_text().splitlines()
    requests = sum("sendto(" in line and PING not in line for line in sent)
    if not 0 < requests <= MAX_REQUESTS + refusals:
        raise cases.Failed(f"`{command}` sent {requests} requests")
    return str(said).splitlines()


def count(array: str, field: str) -> str:
    """Returns a command that counts the array's unfinished tasks by this field of squeue."""
    return f"squeue -h -r -j {array} -o '{field}' | sort | uniq -c | xargs"


def range_of_tasks(folder: pathlib.Path) -> None:
    array = submit(folder, f"--begin now+1hour -t 10 -a 0-{TASKS} --wrap true")
    tasks = f"{array}_[1-{TASKS}]"
    for command, field, counts in [
        (f"scontrol update job={array}_[1-200] TimeLimit=20", "%l", "1001 10:00 200 20:00"),
        (f"scontrol update job={tasks} TimeLimit+=5", "%l", "1 10:00 1000 15:00 200 25:00"),
        (f"scontrol hold {tasks}", "%r", f"1 BeginTime {TASKS} JobHeldAdmin"),
        (f"scontrol release {tasks}", "%r", f"{TASKS + 1} BeginTime"),
        (f"scontrol uhold {tasks}", "%r", f"1 BeginTime {TASKS} JobHeldAdmin"),
        (f"xce modify {tasks} --quiet --time 1h", "%l", f"1 10:00 {TASKS} 1:00:00"),
        (f"scancel -t PENDING {tasks}", "%T", "1 PENDING"),
        (f"scontrol requeuehold Incomplete {tasks}", "%T", f"{TASKS + 1} PENDING"),
        (f"scancel {array}_[0-{TASKS}]", "%T", ""),
    ]:
        assert run_counted(folder, command) == [], command
        expect(folder, f"LC_ALL=C; {count(array, field)}", counts)


def finished_tasks_in_a_range(folder: pathlib.Path) -> None:
    array = submit(folder, f"-H -a 1-{TASKS} --wrap true")
    cases.sh(f"scancel {array}_[10-14]", folder)
    separately = cases.sh(f"scontrol update job={array}_[10-14] Comment=x", folder, code=1)
    together = run_counted(folder, f"scontrol update job={array}_[1-{TASKS}] Comment=x", 1, 5)
    assert len(together) == 5 and together == separately.splitlines(), together
    expect(folder, count(array, "%k"), f"{TASKS - 5} x")
    cases.sh(f"scancel {array}", folder)


def refusals_among_alike_jobs(folder: pathlib.Path) -> None:
    """Only the controllers' answer shows that an administrator holds some of the tasks."""
    folder.chmod(0o777)
    cases.sh("sacctmgr -i add user nobody account=lab", folder)
    options = f"--parsable -H --begin now+1hour -a 1-{MANY} --wrap true"
    array = cases.sh(f"{AS_NOBODY} sbatch {options} 2>/dev/null", folder).strip()
    held = f"{array}_[3,20,40,60,80]"
    cases.sh(f"scontrol hold {held}", folder)
    separately = cases.sh(f"{AS_NOBODY} scontrol release {held}", folder, code=1).splitlines()
    together = run_counted(folder, f"{AS_NOBODY} scontrol release {array}_[1-{MANY}]", 1, 5)
    assert len(together) >= 5 and together == separately, together
    expect(folder, count(array, "%r"), f"{MANY - 5} BeginTime 5 JobHeldAdmin")
    cases.sh(f"scancel {array}", folder)


def requeue_beside_a_refusal(folder: pathlib.Path) -> None:
    """The search for the refused job does not send the requeued ones again."""
    array = submit(folder, f"-H -a 1-{MANY} --begin now+1hour --wrap true")
    once = submit(folder, "-H --no-requeue --wrap true")
    cases.sh(f"scancel {array} {once}", folder)
    said = run_counted(folder, f"scontrol requeue {array}_[1-{MANY}] {once}", 1, 1)
    assert len(said) == 1 and re.search(rf"job {once}\b", said[0]), said
    expect(folder, count(array, "%T"), f"{MANY} PENDING")
    cases.sh(f"scancel {array}", folder)


def requeue_in_the_given_order(folder: pathlib.Path) -> None:
    """A job that is requeued before its predecessor could start on that one's old result."""
    array = submit(folder, "-H -a 1-2 --wrap true")
    later = submit(folder, "-H --wrap true")
    tasks = submit(folder, f"-H -a 1-{MANY} --wrap true")
    for targets in [f"{array} {later}", f"{array} {later} {tasks}_[1-{MANY}]"]:
        cases.sh(f"scancel {array} {later} {tasks}", folder)
        run_counted(folder, f"scontrol requeuehold {targets}")
        first, second = (
            json.loads(cases.sh(f"xce job {job} --json", folder))["modify_index"]
            for job in (f"{array}_1", later)
        )
        assert first < second, targets
    cases.sh(f"scancel {array} {later} {tasks}", folder)


def requeue_of_a_task_named_twice(folder: pathlib.Path) -> None:
    array = submit(folder, "-H -a 1-3 --begin now+1hour --wrap true")
    cases.sh(f"scancel {array}", folder)
    expect(folder, f"scontrol requeue Incomplete {array} {array}_3", "")
    expect(folder, count(array, "%T"), "3 PENDING")
    cases.sh(f"scancel {array}", folder)


def unknown_partition(folder: pathlib.Path) -> None:
    job = submit(folder, "-H --wrap true")
    said = cases.sh(f"scontrol update job={job} Partition=nope", folder, code=1)
    assert "Invalid partition name specified" in said, said
    cases.sh(f"scancel {job}", folder)


def running_tasks(folder: pathlib.Path) -> None:
    (folder / "job.sh").write_text(
        '#!/bin/sh\n[ "$SLURM_ARRAY_TASK_ID" != 1 ] || srun sh -c '
        "'trap \"echo signal\" USR1; echo ready; while :; do sleep 1; done'\nexec sleep 1000\n"
    )
    running = MANY // 2  # the site has too few CPUs for more, so each is named twice
    array = submit(folder, f"-a 1-{running} --mem 50M -o %a.out job.sh")
    tasks = f"{array}_[1-{running}] {array}_[1-{running}]"
    eventually(folder, count(array, "%T"), f"{running} RUNNING")
    eventually(folder, "cat 1.out", "ready")
    assert run_counted(folder, f"scancel -s USR1 {tasks}") == []
    eventually(folder, "grep -c ^signal 1.out", "1")
    for command, state in [("suspend", "SUSPENDED"), ("resume", "RUNNING")]:
        expect(folder, f"scontrol {command} {tasks}; {count(array, '%T')}", f"{running} {state}")
    cases.sh(f"scancel {array}", folder)


ALL = [
    range_of_tasks,
    finished_tasks_in_a_range,
    refusals_among_alike_jobs,
    requeue_beside_a_refusal,
    requeue_in_the_given_order,
    requeue_of_a_task_named_twice,
    unknown_partition,
    running_tasks,
]

if __name__ == "__main__":
    chosen = [case for case in ALL if case.__name__ in sys.argv[1:]] or ALL
    sys.exit(cases.run([(case.__name__, case) for case in chosen]))
