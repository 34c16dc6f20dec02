#!/usr/bin/env python3
"""Sample sheets, failed arrays, failed ranks and searches, in a site with four hosts."""

import base64
import json
import pathlib
import random
import re
import sys
from typing import Any

import cases
from checks import AS_NOBODY, eventually, expect, expect_match, submit

ARCHIVING_JOBS = 75  # with scripts of 1 MB: the controllers keep 64 MiB of finished jobs


def xce_submit(folder: pathlib.Path, arguments: str) -> str:
    return str(cases.sh(f"xce submit --quiet {arguments}", folder)).strip()


def xce_json(folder: pathlib.Path, arguments: str) -> Any:
    return json.loads(cases.sh(f"xce {arguments} --json 2>/dev/null || true", folder))


def sample_sheet(folder: pathlib.Path) -> None:
    sheet = '\ufeffSample;PATH;LD_PRELOAD\r\n"a;b";$(touch bad);x\r\n;;\r\nc;"""`touch bad`";\r\n'
    (folder / "s.csv").write_bytes(sheet.encode())
    (folder / "job.sh").write_text(
        "#!/bin/sh\n#XCE --sheet s.csv --output logs/%a.out\n"
        'echo "$XCE_ROW_SAMPLE|$XCE_ROW_PATH|$XCE_ROW_LD_PRELOAD|$LD_PRELOAD"\n'
        'xce run --quiet --job "$XCE_JOB_ID" -- printenv XCE_ROW_SAMPLE\n'
        "! env | grep SHEET\n"
    )
    array = xce_submit(folder, "--wait --submit-key sheet job.sh")
    expect(folder, "cat logs/*", 'a;b|$(touch bad)|x|\na;b\nc|"`touch bad`||\nc')
    expect(folder, "test ! -e bad", "")
    expect_match(folder, f"xce job {array}_1", r"Row +XCE_ROW_SAMPLE='a;b'")
    (folder / "s.csv").write_text("sample\nother\n")
    expect_match(folder, "xce submit --submit-key sheet job.sh", "already used", code=1)
    expect_match(folder, "xce submit --array 2 job.sh", "no row for array index 2", code=2)


def failures_by_cause(folder: pathlib.Path) -> None:
    (folder / "job.sh").write_text(
        '#!/bin/sh\necho "task $XCE_ARRAY_INDEX attempt $XCE_ATTEMPT"\n'
        "case $XCE_ARRAY_INDEX.$XCE_ATTEMPT in [24].1) exit 3;; 5.1) kill -SEGV $$;; esac\n"
    )
    array = xce_submit(folder, "--array 1-5 --memory 100M job.sh")
    lines = r"\A(Job \S+ (COMPLETED|FAILED).*\n){5}\Z"
    expect_match(folder, f"xce wait {array} 2>/dev/null", lines, code=3)
    summary = rf"\AArray {array}: 2 completed, 3 failed\nCAUSE.*\nexit:3 +2 +2.*\nsignal:11 +1 +5"
    expect_match(folder, f"xce wait --summary {array}", summary, code=3)
    expect_match(folder, f"xce job {array}", r"^exit:3 +2 ")
    expect(folder, f"xce logs {array} --cause signal:SEGV | grep ^task", "task 5 attempt 1")
    expect(folder, f"xce logs {array} --state failed | grep -c ^task", "3")
    expect(folder, f"xce logs '{array}[1-2]' | grep -c ^task", "2")
    rerun = f"xce requeue {array} --cause exit:3 --memory 1G"
    expect(folder, f"{rerun}; xce wait --quiet {array}", "Requeued 2 jobs", code=139)
    tasks = {task["array_index"]: task for task in xce_json(folder, f"jobs {array}")["jobs"]}
    assert [tasks[i]["memory_mb"] for i in (3, 4, 5)] == [100, 1024, 100], tasks
    expect(folder, f"xce logs {array}_4 --attempt 1", "task 4 attempt 1")
    expect(folder, f"xce logs {array}_4 --attempt 2 --tail 5", "task 4 attempt 2")
    expect_match(folder, f"xce logs {array}_4 --attempt 3", "no record of attempt 3", code=3)


def refused_change(folder: pathlib.Path) -> None:
    cases.sh("sacctmgr -i add qos small MaxTRESPerJob=cpu=2", folder)
    array = xce_submit(folder, "--qos small --array 1-3 -- false")
    rerun = f"xce wait --quiet {array} || xce requeue {array} --cause exit --cpus 3"
    expect_match(folder, rerun, "^Requeued 0 jobs", code=1)
    tasks = xce_json(folder, f"jobs {array}")["jobs"]
    assert [(task["state"], task["cpus"]) for task in tasks] == [("FAILED", 1)] * 3, tasks
    once = f"xce requeue {array}_1 --hold --cpus 2 --op-key rerun --quiet"
    expect(folder, f"{once}; {once}; squeue -h -j {array}_1 -o '%T %C'", "PENDING 2")


def ended_jobs_among_several(folder: pathlib.Path) -> None:
    ended = xce_submit(folder, "--wait -- true")
    job = xce_submit(folder, "--name partial --begin 1h -A lab -- true")
    for command, done in {
        "hold": "Held",
        "release": "Released",
        "modify -t 5m": "Modified",
    }.items():
        said = f"{done} job {job}\nJob {ended} has already ended (COMPLETED)"
        expect(folder, f"xce {command} {ended} {job}", said)
    expect(folder, "xce suspend --name partial", "Suspending 0 jobs")
    array = xce_submit(folder, "--begin 1h --array 1-200 -- true")
    cases.sh(f"xce kill {array}_7", folder)
    expect(folder, f"xce hold {array}", f"Held job array {array}")
    cases.sh(f"xce release '{array}[1-200]' >out", folder)
    expect(folder, "grep -c ^Released out", "199")
    expect(folder, "tail -n 1 out", f"Job {array}[7] has already ended (KILLED)")
    cases.sh(f"xce kill {job} {array}", folder)


def partial_refusals_of_another_user(folder: pathlib.Path) -> None:
    folder.chmod(0o777)
    cases.sh("sacctmgr -i add user nobody account=lab", folder)
    submit = "xce submit --quiet --hold"
    other = xce_submit(folder, "--hold -- true")
    refusals = {"xce kill": (4, f"job {other}:"), "scancel": (1, f"job id {other}:")}
    if re.search("PrivateData.*jobs", cases.sh("scontrol show config", folder)):
        refusals = {"xce kill": (3, f"no job {other} "), "scancel -v": (0, f"{other}: Invalid job")}
    for command, (code, error) in refusals.items():
        own = cases.sh(f"{AS_NOBODY} {submit} -- true", folder).strip()
        expect_match(folder, f"{AS_NOBODY} {command} {own} {other}", error, code=code)
        assert xce_json(folder, f"job {own}")["state"] == "KILLED"
    array = cases.sh(f"{AS_NOBODY} {submit} --begin 1h --array 1-3 -- true", folder).strip()
    cases.sh(f"xce hold {array}_2", folder)
    expect_match(folder, f"{AS_NOBODY} xce release {array}", "only 2 of 3 tasks", code=1)
    cases.sh(f"xce kill {other} {array}", folder)


def following_a_requeued_job(folder: pathlib.Path) -> None:
    (folder / "job.sh").write_text(
        '#!/bin/sh\necho "attempt $XCE_ATTEMPT"\n[ "$XCE_ATTEMPT" = 2 ] || exec sleep 100\n'
    )
    for before_requeue in ("true", "rm out"):
        job = xce_submit(folder, "--output out job.sh")
        follow = f"xce logs -f {job} >seen & until grep -qs attempt seen; do sleep 0.1; done"
        rerun = f"xce requeue --quiet {job}; wait; grep ^attempt seen; rm seen"
        expect(folder, f"{follow}; {before_requeue}; {rerun}", "attempt 1\nattempt 2")


def progress(folder: pathlib.Path) -> None:
    array = xce_submit(folder, "--hold --array 1-3 -- true")
    cases.sh(f"xce kill {array}_2", folder)
    waiting = f"xce wait --progress {array} >/dev/null 2>err &"
    shown = "until grep -qsF '1 of 3 tasks finished (1 unsuccessful), 0 running, 2 waiting' err"
    cases.sh(f"{waiting} {shown}; do sleep 0.1; done; xce kill {array}; wait", folder)


def tasks_that_never_start(folder: pathlib.Path) -> None:
    array = xce_submit(folder, "--array 1-2 --workdir gone -- true")
    expect_match(folder, f"xce wait --summary {array}", "^launch +2 .*work directory", code=1)
    expect_match(folder, f"xce logs {array}_1", "did not start: work directory", code=1)


def large_array_with_one_failure(folder: pathlib.Path) -> None:
    array = xce_submit(folder, "--name large --hold --array 1-2100 -o /dev/null -- true")
    cases.sh(f"xce kill {array}_1; xce release {array}; xce wait --quiet {array} || true", folder)
    expect_match(folder, "xce jobs --name large", "KILLED .* completed, 1 killed")


def failed_rank(folder: pathlib.Path) -> None:
    (folder / "job.sh").write_text(
        "#!/bin/sh\n#SBATCH -N2 --retries 1\n"
        "srun -K sh -c '[ $XCE_ATTEMPT = 2 ] || { [ $SLURM_PROCID = 1 ] && exit 7; sleep 100; }'\n"
    )
    job = cases.sh("sbatch --parsable --wait job.sh", folder).strip()
    first, second = xce_json(folder, f"job {job}")["attempts"]
    host = first["first_failure"]["host"]
    assert host not in cases.sh(f"scontrol show hostnames '{second['hosts']}'", folder), second
    shown = rf"first to fail: rank 1 on {host} \(step 0\), with exit code 7"
    expect_match(folder, f"xce job {job}", shown)
    # With no other hosts to use, the retry does not wait.
    cases.sh("sbatch --wait -p short job.sh", folder)


def rank_variables(folder: pathlib.Path) -> None:
    show = "sh -c 'echo $RANK $LOCAL_RANK $WORLD_SIZE $MASTER_ADDR ${MASTER_PORT:+port}' | sort"
    tasks = f"--hosts n2,n3 -N2 --tasks 4 --tasks-per-node 2 -- {show}"
    ranks = "\n".join(f"{rank} {rank % 2} 4 n2 port" for rank in range(4))
    expect(folder, f"xce run --quiet --rank-variables {tasks}", ranks)
    expect(folder, f"xce run --quiet {tasks}", "")
    expect(folder, "xce run --quiet --gpus 2 -- printenv XCE_GRES_GPU", "0,1")


def child_job(folder: pathlib.Path) -> None:
    (folder / "child.sh").write_text(
        '#!/bin/sh\necho "$SLURM_ARRAY_TASK_ID|$SLURM_NTASKS|$XCE_RANK"\n'
        '[ "$(srun --overlap printenv XCE_JOB_ID)" = "$XCE_JOB_ID" ]\n'
    )
    parent = "srun -n1 xce submit --wait -o child.out child.sh"
    cases.sh(f"sbatch --wait -a 7 -n2 --wrap '{parent}'", folder)
    expect(folder, "cat child.out", "||")


def searches(folder: pathlib.Path) -> None:
    job = xce_submit(folder, "--wait --name Llama-finetune --account lab -- true")
    for command in ("jobs", "history"):
        for options, ids in {
            "--account lab --submitted-since 1h": [int(job)],
            "--account other": [],
            "--submitted-until 1h": [],
        }.items():
            found = xce_json(folder, f"{command} --name-contains llama {options}")["jobs"]
            assert [one["id"] for one in found] == ids, (command, options, found)


def usage_errors(folder: pathlib.Path) -> None:
    for command, error in {
        "jobs --acount lab": "no option --acount; did you mean --account",
        "logs --since 2h 1": "no option --since",
        "reservation kill 1": "no subcommand 'kill'",
    }.items():
        expect_match(folder, f"xce {command}", error, code=2)


def ignored_lines(folder: pathlib.Path) -> None:
    for line, said, code in (
        ("#XCE --time 10m", "job.sh:2: sbatch does not read #XCE lines", 255),
        ("set -e\n#XCE --time 10m", "job.sh:3: sbatch does not read #XCE lines", 255),
        (" #SBATCH --time 10", "job.sh:2: ignored: an option line must begin", 0),
        ("true\n#SBATCH --time 10", "job.sh:3: ignored: this #SBATCH line comes after", 0),
    ):
        (folder / "job.sh").write_text(f"#!/bin/sh\n{line}\n")
        expect_match(folder, "sbatch job.sh", said, code=code)
    (folder / "table").write_bytes(b"# nightly\r0 3 * * * true\r")
    expect_match(folder, "scrontab table", "stray carriage return", code=1)


def logs_of_waiting_tasks(folder: pathlib.Path) -> None:
    array = xce_submit(folder, "--wait --array 1-2 -- echo once")
    cases.sh(f"xce requeue --hold {array}_2", folder)
    expect_match(folder, f"xce logs {array}", rf"==> {array}\[2\] <==\nonce")


def steps_in_tasks(folder: pathlib.Path) -> None:
    (folder / "job.sh").write_text(
        '#!/bin/sh -e\nxce run --quiet --job "$XCE_JOB_ID" -- echo step\n'
        'xce run --quiet --job "$XCE_JOB_ID" --tasks 1 -- echo task\n'
    )
    array = xce_submit(folder, "--wait --array 1-2 job.sh")
    for index in (1, 2):
        expect(folder, f"xce logs {array}_{index}", "step\ntask")


def cancelling_listed_ids(folder: pathlib.Path) -> None:
    """Cancelling every ID that squeue lists leaves no task, whatever has happened to the array."""
    for change in (
        "true",
        "scancel {0}_0",
        "scancel {0}_0 {0}_5 {0}_7",
        "scancel {0}_0; scontrol hold {0}",
        "scancel {0}_0; scontrol hold {0}_4",
    ):
        array = submit(folder, "-o /dev/null -a 0-9%2 --wrap 'exec sleep 300'")
        running = f"squeue -h -j {array} -t R -o %K | wc -l"
        eventually(folder, running, "2")
        cases.sh(change.format(array), folder)
        if change != "true":
            eventually(folder, f"squeue -h -j {array}_0", "")
            # Cancelling only pending rows, or single tasks, must spare the running tasks.
            for options in (f"-j {array} -t PD", f"-j {array} -r", f"-j '{array}_[8-9]'"):
                expect(folder, f"squeue -h {options} -o %A | grep -cx {array} || true", "0")
        expect(folder, f"squeue -h -j {array} -t all -o %A | sort | uniq -d", "")
        cases.sh(f"squeue -h -j {array} -o %A | xargs scancel", folder)
        eventually(folder, f"squeue -h -j {array}", "")


def cancelling_filtered_ids(folder: pathlib.Path) -> None:
    """Cancelling the IDs of a filtered list spares the tasks that the filter omits."""
    cases.sh("sacctmgr -i add account tail; sacctmgr -i add user root account=tail", folder)
    for change, options in (
        ("scontrol update jobid={0}_[7-9] name=tail", "-j {0} -n tail"),
        ("scontrol update jobid={0}_[7-9] partition=short", "-j {0} -p short"),
        ("scontrol update jobid={0}_[7-9] account=tail", "-j {0} -A tail"),
        ("scontrol suspend {0}_1 {0}_2", "-j {0} -t PD,R"),
        ("true", "-j $(({0} + 5)),$(({0} + 6))"),
    ):
        array = submit(folder, "-J all -A lab -t 5 -o /dev/null -a 0-9%2 --wrap 'exec sleep 300'")
        cases.sh(f"scancel {array}_0", folder)
        started = f"squeue -h -j {array} -t R,S -o %K | sort | xargs"
        eventually(folder, started, "1 2")
        whole = f"squeue -h -j {array} -n all -p normal -t PD,R -o %A | grep -cx {array} || true"
        eventually(folder, whole, "1")
        cases.sh(change.format(array), folder)
        cases.sh(f"squeue -h {options.format(array)} -o %A | xargs scancel", folder)
        expect(folder, started, "1 2")
        cases.sh(f"scancel {array}", folder)


def changing_a_row_by_its_id(folder: pathlib.Path) -> None:
    """The numeric ID of a row is that of one task, so a change says that it omits the others."""
    array = submit(folder, "-o /dev/null -a 0-9%1 --wrap 'exec sleep 300'")
    eventually(folder, f"squeue -h -j {array} -t R -o %K", "0")
    row, pending = int(array) + 2, f"squeue -h -j {array} -t PD"
    expect(folder, f"{pending} -o %A", str(row))
    warning = f"warning: job {row} is only one task of array {array}, which has 8 more pending"
    update = f"scontrol update jobid={row} comment=x"
    for command in (update, f"scontrol hold {row}", f"scancel {row}"):
        expect_match(folder, command, warning)
    expect(folder, f"scancel {array}_9", "")
    expect(folder, f"scontrol hold {row + 1},{array}_[3-8]", "")
    expect(folder, f"scontrol release {row + 1},{array}", "")
    expect(folder, f"{pending} -r -o %A | xargs scancel", "")
    expect(folder, f"squeue -h -j {array} -o %K", "0")
    cases.sh(f"scancel {array}", folder)


def extending_tasks(folder: pathlib.Path) -> None:
    """A relative time limit starts from that of the unfinished tasks, and shortens none."""
    array = submit(folder, "-H -t 5 -o /dev/null -a 0-2 --wrap true")
    update, limits = f"scontrol update jobid={array}", f"squeue -h -r -j {array} -o %l | xargs"
    cases.sh(f"{update}_[1-2] timelimit=20", folder)
    expect_match(folder, f"{update} timelimit=+1", "have different time limits", code=1)
    expect(folder, limits, "5:00 20:00 20:00")
    cases.sh(f"scancel {array}_0; {update} timelimit=+1", folder)
    expect(folder, limits, "21:00 21:00")
    cases.sh(f"scancel {array}", folder)


def holding_by_name(folder: pathlib.Path) -> None:
    """A name selects only the tasks that have it."""
    array = submit(folder, "-J most --begin now+1hour -a 0-10:2 --wrap true")
    held = f"squeue -h -r -j {array} -o '%K %r' | sed -n 's/ JobHeld.*//p' | sort -n | xargs"
    cases.sh(f"scontrol update jobid={array}_[0,6,8] name=few; scontrol hold name=few", folder)
    expect(folder, held, "0 6 8")
    cases.sh(f"scontrol update jobid={array} name=few; scontrol hold name=few", folder)
    expect(folder, held, "0 2 4 6 8 10")
    cases.sh(f"scancel {array}", folder)


def waiting_for_an_array_and_a_job(folder: pathlib.Path) -> None:
    """The first failure in the given order determines the exit code."""
    job = submit(folder, "-o /dev/null --wrap 'exit 9'")
    array = submit(folder, "-o /dev/null -a 0-2 --wrap 'exit $((SLURM_ARRAY_TASK_ID * 3))'")
    cases.sh(f"xce wait {array} {job}", folder, code=3)
    cases.sh(f"xce wait {job} {array}", folder, code=9)


def cancelling_by_filter(folder: pathlib.Path) -> None:
    """A filter cancels only the tasks that match it, or all of them."""
    cases.sh("sacctmgr -i add account end; sacctmgr -i add user root account=end", folder)
    for change, option in (("name=tail", "-n"), ("partition=short", "-p"), ("account=end", "-A")):
        array = submit(folder, "-H -J all -A lab -t 5 -o /dev/null -a 0-9 --wrap true")
        cases.sh(f"scontrol update jobid={array}_[7-9] {change}", folder)
        cases.sh(f"scancel {option} {change.split('=')[1]} {array}", folder)
        left = f"squeue -h -r -j {array} -o %K | sort | xargs"
        expect(folder, left, "0 1 2 3 4 5 6")
        cases.sh(f"scancel -n all {array}", folder)
        expect(folder, left, "")


def archived_failures(folder: pathlib.Path) -> None:
    cases.sh("xce submit --wait --name early -- true", folder)
    expect(folder, "xce jobs --all --name early >/dev/null", "")
    array = xce_submit(folder, "--hold --array 1-3 -- test -e repaired")
    cases.sh(f"xce release '{array}[1-2]'; xce wait '{array}[1-2]' || true", folder)
    stage = xce_submit(folder, "--name stage -- sh -c 'test -e repaired && sleep 1 && touch made'")
    after = xce_submit(folder, f"--name stage --afterok {stage} -- test -e made")
    cases.sh(f"xce wait {stage} {after} || true", folder)
    filler = base64.b64encode(random.Random(1).randbytes(750_000))
    (folder / "large.sh").write_bytes(b"#!/bin/sh\nexit\n" + filler)
    cases.sh(f"xce submit --wait --array 1-{ARCHIVING_JOBS} -o /dev/null large.sh", folder)
    failed = "xce jobs --all --name test --state failed"
    write = "xce submit --wait -- true >/dev/null 2>&1"  # each log entry archives only some jobs
    eventually(folder, f"{write}; {failed} --json 2>/dev/null | grep -c array_index", "0")
    expect_match(folder, "squeue -h -t all -n test -o %i:%T", f"^{array}_1:FAILED")
    expect_match(folder, "xce jobs --name test --json", f'"id":{int(array) + 1},')
    expect_match(folder, "xce jobs --name early", "early .* COMPLETED")
    for form in ("", "--json"):
        expect_match(folder, f"{failed} {form} >/dev/null", "archived jobs are not listed")
    cases.sh(f"xce release {array}_3; xce wait {array} || touch repaired", folder)
    expect_match(folder, f"xce requeue {array} --state failed --memory 1G", "Requeued 3 jobs")
    expect(folder, f"xce wait --summary {array}", f"Array {array}: 3 completed")
    assert xce_json(folder, f"job {array}_2")["memory_mb"] == 1024
    eventually(folder, f"{write}; xce jobs --all --name stage 2>&1 | grep -c KILLED", "0")
    expect_match(folder, f"xce requeue {after}", f"needs job {stage}, which is FAILED", code=1)
    expect_match(folder, f"xce requeue {stage}", "Requeued 2 jobs")
    cases.sh(f"xce wait {after}", folder)


ALL = [
    sample_sheet,
    failures_by_cause,
    refused_change,
    ended_jobs_among_several,
    partial_refusals_of_another_user,
    following_a_requeued_job,
    progress,
    tasks_that_never_start,
    large_array_with_one_failure,
    failed_rank,
    rank_variables,
    child_job,
    searches,
    usage_errors,
    ignored_lines,
    logs_of_waiting_tasks,
    steps_in_tasks,
    cancelling_listed_ids,
    cancelling_filtered_ids,
    changing_a_row_by_its_id,
    extending_tasks,
    holding_by_name,
    waiting_for_an_array_and_a_job,
    cancelling_by_filter,
    archived_failures,
]

if __name__ == "__main__":
    chosen = [case for case in ALL if case.__name__ in sys.argv[1:]] or ALL
    sys.exit(cases.run([(case.__name__, case) for case in chosen]))
