#!/usr/bin/env python3
"""sbcast, sdiag, scrontab, forms of scontrol, and scripts from Windows, in a site."""

import os
import pathlib
import re
import shlex
import shutil
import sys
import tempfile

import cases
from checks import AS_NOBODY, await_state, eventually, expect, expect_match, submit


def windows_scripts(folder: pathlib.Path) -> None:
    for command, line in (
        ("sbatch --wait job.sh", "#SBATCH -J clean"),
        ("xce submit --wait job.sh", "#XCE --name clean"),
    ):
        script = f"\ufeff#!/bin/sh\n{line}\necho $XCE_JOB_NAME\\\n! >> ran\n"
        (folder / "job.sh").write_bytes(script.replace("\n", "\r\n").encode())
        expect_match(folder, command, "job.sh has a byte order mark and Windows line endings")
    expect(folder, "cat -v ran", "clean!\nclean!")


def scripts_are_bytes(folder: pathlib.Path) -> None:
    for command, line in (("sbatch", b"#SBATCH -J "), ("xce submit", b"#XCE --name ")):
        body = b"\n# Jos\xe9\ntail -n 1 $0 >> ran; exit\n\x8b\xff\n"
        (folder / "job.sh").write_bytes(b"#!/bin/sh\n" + line + b"plain" + body)
        cases.sh(f"{command} --wait job.sh", folder)
        (folder / "job.sh").write_bytes(b"#!/bin/sh\n" + line + b"Jos\xe9" + body)
        expect_match(folder, f"! {command} job.sh", "job.sh:2: this line is not valid UTF-8")
    expect(folder, "od -An -tx1 ran", "8b ff 0a 8b ff 0a")


def first_task(folder: pathlib.Path) -> None:
    array = submit(folder, "-a 1-2 --wrap '[ $SLURM_ARRAY_TASK_ID = 1 ]'")
    await_state(folder, submit(folder, f"-d afterok:{array}_1 --wrap true"), "COMPLETED")
    whole = submit(folder, f"-d afterok:{array} --wrap true")
    eventually(folder, f"squeue -h -j {whole} -o %r", "DependencyNeverSatisfied")
    second = submit(folder, f"-a 2 -d aftercorr:{array} --wrap true")
    eventually(folder, f"squeue -h -j {second} -o %r", "DependencyNeverSatisfied")


def job_updates(folder: pathlib.Path) -> None:
    script = "echo $$ > pid.$SLURM_ARRAY_TASK_ID; until [ -e go ]; do sleep 0.2; done; pwd"
    array = submit(folder, f"-H -J updated -a 1-4%1 --wrap '{script}'")
    (folder / "other").mkdir()
    cases.sh(
        f"scontrol update jobid={array} StdOut=out.%a WorkDir=$PWD/other AdminComment=seen", folder
    )
    expect_match(folder, f"scontrol show jobid -dd {array}", "AdminComment=seen")
    cases.sh("scontrol release name=updated", folder)
    eventually(folder, f"squeue -h -t R -j {array} | wc -l", "1")
    cases.sh(f"scontrol update jobid={array} ArrayTaskThrottle=3", folder)
    eventually(folder, f"squeue -h -t R -j {array} | wc -l", "3")
    tasks = [str(int(array) + index) for index in (1, 2, 3)]
    owners = f"scontrol listpids {array} | awk 'NR > 1 {{print $2}}' | sort -nu | xargs"
    eventually(folder, owners, " ".join(tasks))
    eventually(folder, "grep -sc . other/pid.1", "1")
    pid = (folder / "other/pid.1").read_text().strip()
    expect_match(folder, f"scontrol listpids {tasks[0]}", rf"^{pid} +{tasks[0]} ")
    expect_match(folder, f"scontrol pidinfo {pid}", f"Slurm JobId={tasks[0]} ends at")
    cases.sh("touch other/go", folder)
    eventually(folder, "cat other/out.4", str(folder / "other"))


def administration(folder: pathlib.Path) -> None:
    expect_match(
        folder,
        "printf 'oneliner\\nshow partitionname=short\\nquit\\n' | scontrol",
        "=short .* State=UP",
    )
    expect_match(folder, "scontrol delete partitionname=nosuch", "Invalid partition name", code=1)
    cases.sh("scontrol create partitionname=p priority=3 denyqos=normal allowaccount=lab", folder)
    expect_match(
        folder,
        "scontrol -o show partition p",
        r"AllowAccounts=lab DenyQos=normal .* Nodes=\(null\)",
    )
    expect_match(folder, "squeue -w nosuch", "Invalid node name nosuch", code=1)
    expect(folder, "squeue -h --partitions=p -O gres", "")
    job = submit(folder, "-w n3 --no-requeue --wrap 'srun sleep 600; sleep 600'")
    eventually(folder, f"squeue -h -s -j {job} -o %i | grep -c '[.]0'", "1")
    cases.sh(f"scontrol update stepid={job}.0 timelimit=2", folder)
    expect(folder, f"squeue -h -s {job}.0 -o %l", "2:00")
    cases.sh("scontrol update nodename=n3 state=down reason=test", folder)
    await_state(folder, job, "NODE_FAIL")
    cases.sh("scontrol update nodename=n3 state=resume", folder)
    job = submit(folder, "-w n3 --wrap 'sleep 600'")
    await_state(folder, job, "RUNNING")
    cases.sh("scontrol update nodename=a1,n3 state=down reason=test", folder, code=1)
    await_state(folder, job, "PENDING")
    cases.sh("scontrol update nodename=n3 state=resume", folder)


def sbcast(folder: pathlib.Path) -> None:
    (folder / "data").write_bytes(os.urandom(3_000_000))
    script = (
        "chmod 750 data; sbcast data 'a copy' && ! sbcast data 'a copy' && sbcast -f data 'a copy'"
    )
    (folder / "job.sh").write_text(f"#!/bin/sh\n{script}\n")
    job = submit(folder, "-N 3 -o out job.sh")
    await_state(folder, job, "COMPLETED")
    expect(folder, "cmp data 'a copy' && stat -c %a 'a copy'*", "750")
    expect(folder, "grep -c 'File exists' out", "3")
    expect(folder, f"sacct -nP -j {job} -o jobname,nnodes | grep -c 'sbcast|3'", "4")
    # A large file passes the checks of its source, and is refused only for its destination.
    large = "truncate -s 5G sparse && salloc sbcast sparse data"
    expect_match(folder, large, "data: File exists", code=1)
    expect_match(folder, f"sbcast -j {job} /proc/version copy", "is a special file", code=1)


def stale_attempt(folder: pathlib.Path) -> None:
    job = submit(folder, "--wrap 'touch up.$XCE_ATTEMPT; exec sleep 600'")
    cases.wait_for("the first attempt", (folder / "up.1").exists)
    cases.sh(f"scontrol requeue {job}", folder)
    cases.wait_for("the second attempt", (folder / "up.2").exists)
    inside = f"XCE_JOB_ID={job} XCE_ATTEMPT=1"
    for command in (f"scontrol requeue {job}", f"scancel {job}", "sbatch -H --wrap true"):
        expect_match(folder, f"{inside} {command} || true", "attempt 1 .* has been replaced")
    await_state(folder, job, "RUNNING")
    cases.sh(f"{inside} XCE_CLUSTER_ID=1 scancel {job}", folder)  # from a job of another cluster
    await_state(folder, job, "CANCELLED")


def sdiag(folder: pathlib.Path) -> None:
    def counts() -> list[int]:
        text = cases.sh("sdiag", folder)
        labels = (
            "Jobs submitted",
            "Jobs started",
            "Jobs completed",
            "\tLast cycle",
            "DBD Agent queue size",
        )
        return [int(re.findall(rf"^{label}: *(\d+)$", text, re.M)[0]) for label in labels][:3]

    before = counts()
    cases.sh("sbatch --wait -a 1-3 --wrap true", folder)
    cases.wait_for("three more jobs", lambda: counts() == [count + 3 for count in before])
    expect_match(folder, "sdiag --json", r'"schedule_cycle_total": [1-9]')


def scrontab(folder: pathlib.Path) -> None:
    table = "# mine\nWHO = 'a b'\n#SCRON -J nightly -t 5\n0 3 * * sat-sun echo $WHO\n@midnight true"
    (folder / "table").write_text(table + "\n")
    cases.sh("scrontab table", folder)
    expect(folder, "scrontab -l", table)
    expect(folder, "squeue -h -n nightly -o '%l %r'", "5:00 BeginTime")
    expect_match(
        folder,
        "printf '@daily true\\n#SCRON -p nosuch\\n@daily true' | scrontab -",
        "line 3",
        code=1,
    )
    expect(folder, "scrontab -l", table)
    cases.sh("EDITOR='sed -i s/-t.5/-t6/' scrontab -e", folder)
    expect(folder, "squeue -h -n nightly -o %l", "6:00")
    cases.sh("scancel -n nightly", folder)
    expect(folder, "scrontab -l | grep -c '^#DISABLED'", "2")
    cases.sh("scrontab -r", folder)
    expect_match(folder, "scrontab -l", "no crontab", code=1)


def a_crontab_with_singleton(folder: pathlib.Path) -> None:
    install = "printf '#SCRON -J once -d %s\\n0 3 * * * env | wc\\n' | scrontab -"
    expect_match(folder, install % "afterok:1", "only be singleton", code=1)
    expect_match(folder, install % "singleton", "line 2: .* never overlap")
    show = "scontrol show job $(squeue -h -n once -o %i) | grep -o 'CronJob=.*\\|Command=.*'"
    expect(folder, show, 'CronJob=Yes CrontabSpec="0 3 * * *"\nCommand=env | wc')
    cases.sh("scrontab -r", folder)


def options_of_later_releases(folder: pathlib.Path) -> None:
    expect(folder, "squeue --only-job-state | head -n 1 | xargs", "JOBID ST")
    job = submit(folder, "-H --wrap true")
    expect(folder, f"sacct -nPX --whole-hetjob -j {job} -o jobid", job)
    parts = submit(folder, "-H -n1 : -n1 --wrap true")
    expect_match(folder, f"sacct --whole-hetjob=no -j {parts}", "--whole-hetjob has no effect")
    cases.sh(f"scancel {job} {parts}", folder)


def holds_of_an_administrator(folder: pathlib.Path) -> None:
    folder.chmod(0o777)
    cases.sh("sacctmgr -i add user nobody account=lab", folder)
    (folder / "table").write_text("@yearly TOKEN=secret ./backup\n@yearly T='a secret' ./backup\n")
    cases.sh(f"{AS_NOBODY} scrontab table", folder)
    expect(folder, "squeue -h -u nobody -o %j | LC_ALL=C sort | xargs", "./backup cron")
    job = cases.sh("squeue -h -u nobody -n cron -o %i", folder).strip()
    expect_match(folder, f"scontrol uhold {job}", "only on your own jobs", code=1)
    cases.sh(f"{AS_NOBODY} scontrol uhold {job}; {AS_NOBODY} scontrol release {job}", folder)
    cases.sh(f"scontrol hold {job}", folder)
    expect_match(folder, f"{AS_NOBODY} scrontab table", "held by an administrator", code=1)
    cases.sh("scrontab -u nobody -r", folder)


def a_drain_hides_no_busy_host(folder: pathlib.Path) -> None:
    job = submit(folder, "-w n2 -o /dev/null --wrap 'exec sleep 300'")
    await_state(folder, job, "RUNNING")
    cases.sh("scontrol update nodename=n2 state=drain reason=repair", folder)
    for state in ("alloc", "draining", "'alloc&drain'"):
        expect(folder, f"sinfo -hN -p normal -n n2 -t {state} -o %N", "n2")
    cases.sh("scontrol update nodename=n2 state=resume", folder)
    cases.sh(f"scancel {job}", folder)


def limits_per_account_name_their_command(folder: pathlib.Path) -> None:
    for limit in ("MaxTRESPA=cpu=4", "MaxJobsPerAccount=1"):
        expect_match(folder, f"sacctmgr -i add qos x {limit}", "xce qos modify", code=1)


def sacct_finds_the_state_of_an_earlier_run(folder: pathlib.Path) -> None:
    script = (
        '[ "$SLURM_RESTART_COUNT" ] || { srun true; scontrol requeue $SLURM_JOB_ID; sleep 99; }'
    )
    job = submit(folder, f"-J again -w n2 --wrap '{script}'")
    await_state(folder, job, "COMPLETED")
    sacct = "sacct -nP --name again -S now-1hours -E now+60 -o state"
    for options, states in (
        ("-s RQ", "REQUEUED CANCELLED COMPLETED"),
        ("-X -s RQ -N n2", "REQUEUED"),
        ("-X -s RQ -N n1", ""),
        ("-X -s RQ,CD", "COMPLETED"),
        ("-X -s RQ,CD -D", "REQUEUED COMPLETED"),
        ("-X -s PR,NF", ""),
    ):
        expect(folder, f"{sacct} {options} | xargs", states)


def export_keeps_quotes_inside_values(folder: pathlib.Path) -> None:
    for item, value in (
        ('Q={"a":"b,c"}', '{"a":"b,c"}'),
        ("Q=it's", "it's"),
        ("Q='a' 'b'", "'a' 'b'"),
        ("Q='a,b',R=1", "a,b"),
        ("'Q=a,b'", "a,b"),
    ):
        expect(folder, f"srun --export=ALL,{shlex.quote(item)} printenv Q", value)


def sstat_shows_the_largest_task(folder: pathlib.Path) -> None:
    (folder / "task.py").write_text(
        "import os, time\n"
        "if os.environ['SLURM_PROCID'] == '0': os.fork()\n"
        "held = b'x' * (50 << 20)\n"
        "os.write(1, b'up\\n')\n"
        "time.sleep(100)\n"
    )
    job = submit(folder, "-N1 -n3 --mem=1G -o out --wrap 'srun python3 task.py'")
    eventually(folder, "grep -c up out", "4")
    sizes = cases.sh(f"sstat -nP --noconvert -j {job}.0 -o maxrss,averss", folder)
    cases.sh(f"scancel {job}", folder)
    most, mean = (int(size.rstrip("K")) for size in sizes.strip().split("|"))
    # The first of the three tasks has two of the four processes.
    if not 1.2 < most / mean < 1.7:
        raise cases.Failed(f"MaxRSS|AveRSS is {sizes}")


def sacct_shows_the_largest_task(folder: pathlib.Path) -> None:
    (folder / "task.py").write_text(
        "import os, time\n"
        "rank = os.environ['SLURM_PROCID']\n"
        "held = b'x' * ((120 if rank == '0' else 40) << 20)\n"
        "open('up' + rank, 'w').close()\n"
        "while not all(os.path.exists(f'up{n}') for n in range(3)): time.sleep(0.05)\n"
    )
    job = submit(folder, "--wait -N1 -n3 --mem=1G -o out --wrap 'srun python3 task.py'")
    size = cases.sh(f"sacct -nP --noconvert -j {job}.0 -o maxrss", folder)
    if not 120 < int(size.strip().rstrip("K")) / 1024 < 160:
        raise cases.Failed(f"MaxRSS is {size}")


def home_of_another_user(folder: pathlib.Path) -> None:
    as_daemon = "setpriv --reuid=daemon --regid=daemon --clear-groups"
    with tempfile.TemporaryDirectory(dir="/tmp") as home:
        settings = pathlib.Path(home, ".config/xce")
        settings.mkdir(mode=0o700, parents=True)
        run = f"env -u XDG_CONFIG_HOME HOME={home}"
        xdg = f"XDG_CONFIG_HOME={home}/.config"
        for variable in ("", xdg, f"HOME={home}/ {xdg}"):
            for command in ("sinfo -hN", "xce hosts"):
                expect_match(folder, f"{run} {variable} {as_daemon} {command}", "^n1 ")
        # A user's own settings may name another cluster, so they are never skipped.
        shutil.chown(home, "daemon")
        settings.parent.chmod(0o700)
        for mode in (0o700, 0):
            os.chmod(home, mode)
            expect_match(folder, f"{run} {as_daemon} sinfo", "config.toml: Permission denied", 1)


ALL = (
    home_of_another_user,
    sdiag,
    sacct_finds_the_state_of_an_earlier_run,
    export_keeps_quotes_inside_values,
    sstat_shows_the_largest_task,
    sacct_shows_the_largest_task,
    a_drain_hides_no_busy_host,
    limits_per_account_name_their_command,
    windows_scripts,
    scripts_are_bytes,
    first_task,
    job_updates,
    administration,
    sbcast,
    stale_attempt,
    scrontab,
    a_crontab_with_singleton,
    options_of_later_releases,
    holds_of_an_administrator,
)

if __name__ == "__main__":
    sys.exit(cases.run([(case.__name__, case) for case in ALL]))
