#!/usr/bin/env python3
"""Habits of a site that comes from Slurm: portals, long lists, and names in capitals."""

import json
import pathlib
import sys

import cases
from checks import AS_NOBODY, eventually, expect, expect_match, submit


def a_script_may_come_from_another_users_pipe(folder: pathlib.Path) -> None:
    folder.chmod(0o777)
    cases.sh("sacctmgr -iQ add user nobody account=lab", folder)
    script = r"printf '#!/bin/sh\ntrue\n'"
    expect_match(folder, f"{script} | {AS_NOBODY} sbatch -H", "^Submitted batch job")
    cases.sh("scancel -u nobody", folder)


def a_list_of_tasks_costs_few_requests(folder: pathlib.Path) -> None:
    folder.chmod(0o777)
    array = cases.sh(f"{AS_NOBODY} sbatch --parsable -H -a 0-399 --wrap true", folder).strip()
    tasks = [f"{array}_{index}" for index in range(300)]
    cases.sh("xce limits set --user nobody requests=50", folder)
    expect(folder, f"{AS_NOBODY} squeue -h -r -j {','.join(tasks)} | wc -l", "300")
    cases.sh(f"{AS_NOBODY} sbatch -H -d afterok:{':'.join(tasks)} --wrap true", folder)
    cases.sh(f"{AS_NOBODY} scancel {' '.join(tasks)}", folder)
    expect(folder, f"squeue -h -j {array} -o %K", "300-399")


def an_outcome_of_an_unknown_job_is_refused(folder: pathlib.Path) -> None:
    array = submit(folder, "-H -a 1-2 --wrap true")
    for wanted in ("afterok:424242", "afterany:424242", f"afterok:{array}_1:{array}_9"):
        refusal = "submission failed: Job dependency problem$"
        expect_match(folder, f"sbatch -d {wanted} --wrap true", refusal, code=1)
    job = submit(folder, f"-H -d afterok:{array}_2 --wrap true")
    update = f"scontrol update jobid={job} dependency=afterok:424242"
    expect_match(folder, update, "Job dependency problem", code=1)


def a_drained_host_is_selected_and_has_an_event(folder: pathlib.Path) -> None:
    cases.sh("scontrol update nodename=n1 state=drain reason=fan", folder)
    try:
        expect(folder, "sinfo -h -p normal -t '~drain&~RESERVED' -o %N", "n[2-4]")
        events = "sacctmgr -nP show events states=drain format=nodename,state,reason 2>/dev/null"
        expect(folder, events, "n1|DRAIN|fan")
        expect(folder, f"{events} nodes=n2", "")
    finally:
        cases.sh("scontrol update nodename=n1 state=resume", folder)


def an_array_is_unfinished_until_its_last_task_ends(folder: pathlib.Path) -> None:
    script = "--wrap '[ $SLURM_ARRAY_TASK_ID = 1 ] || exec sleep 300'"
    array = submit(folder, f"-o /dev/null -a 1-4%1 {script}")
    eventually(folder, f"squeue -h -j {array} -t R -o %K", "2")
    first = int(array) + 1
    for state in ("PENDING", "RUNNING"):
        # In the columns, each task has its own ID, and a row of pending tasks the array's.
        for options in (f"-j {array}", ""):
            listed = f"squeue -h -t all {options} -o '%F %A %K' | sed -n 's/^{array} //p' | sort -n"
            rows = {first: "1", first + 1: "2"}
            rows[int(array) if state == "PENDING" else first + 2] = "3-4%1"
            expect(folder, listed, "\n".join(f"{job} {rows[job]}" for job in sorted(rows)))
        listed = f"squeue -h -r -t all -j {array} -o %A | sort -n | xargs"
        expect(folder, listed, " ".join(str(first + i) for i in range(4)))
        accounted = f"sacct -nP -j {array} -o jobidraw,state | grep '^{array}|'"
        expect(folder, accounted, f"{array}|{state}")
        record = rf"\AJobId={array} .* JobState={state} "
        expect_match(folder, f"scontrol -o show job {array}", record)
        expect_match(folder, f"seff {array}", f"^State: {state}")
        for form in ("--json", "--json=v0.0.42"):
            heir = json.loads(cases.sh(f"squeue -t all -j {array} {form}", folder))["jobs"][0]
            assert heir["job_id"] == int(array) and state in heir["job_state"], heir
        cases.sh(f"scancel {array}_3 {array}_4", folder)
    expect(folder, f"sacct -nPX -j {array}_1 -o jobidraw,state", f"{first}|COMPLETED")


def accounts_and_qos_may_be_typed_in_capitals(folder: pathlib.Path) -> None:
    cases.sh(
        "sacctmgr -iQ add qos FAST; sacctmgr -iQ add account GEO202 parent=LAB;"
        "sacctmgr -iQ add user root account=Geo202 qos=Fast defaultqos=FAST;"
        "scontrol create partitionname=geo nodes=n1 allowaccounts=geo202 allowqos=Fast",
        folder,
    )
    members = "sacctmgr -nP show assoc account=geo202 user=root format=account,qos"
    expect(folder, members, "GEO202|FAST")
    job = submit(folder, "-H -A geo202 -q fast -p geo --wrap true")
    expect(folder, "squeue -h -A geo202 -q Fast -o %i", job)
    expect(folder, f"sacct -nPX -j {job} -A GEO202 -q FAST -o jobid", job)
    eventually(folder, "sshare -nP -U -A Geo202 -o user", "root")
    cases.sh("scancel -A Geo202", folder)
    expect(folder, f"squeue -h -j {job}", "")


def an_account_may_have_an_at_sign(folder: pathlib.Path) -> None:
    cases.sh("sacctmgr -iQ add account abc@gpu; sacctmgr -iQ add user root account=abc@gpu", folder)
    job = submit(folder, "-W -A abc@gpu --wrap true")
    expect(folder, "sacct -nPX -A abc@gpu -o jobid", job)
    cases.sh("xce config export > site.toml; xce config apply site.toml", folder)
    cases.sh("sacctmgr dump file=dump; xce import /dev/null --accounts dump --apply", folder)
    for name in ("@gpu", "abc@", "a@b@c"):
        expect_match(folder, f"sacctmgr -iQ add account {name}", "invalid name", code=1)


def the_configuration_follows_the_settings(folder: pathlib.Path) -> None:
    config = "scontrol show config"
    expect_match(folder, config, r"^JobRequeue += 1$")
    cases.sh("xce limits set --all jobs=123456", folder)
    expect_match(folder, config, r"^MaxJobCount += 123456$")
    for queue in cases.sh("sinfo -h -o %R", folder).split():
        cases.sh(f"xce queue modify {queue} --grace 7 --preempt-notice 1", folder)
        cases.sh(f"scontrol update partitionname={queue} gracetime=9", folder)
        expect_match(folder, f"scontrol show partition {queue}", r" GraceTime=9 ")
    expect_match(folder, config, r"^KillWait += 7 sec$")


def sshare_has_usage_without_fair_share(folder: pathlib.Path) -> None:
    (folder / "policy.toml").write_text('[scheduling]\nfair_share_half_life = "none"\n')
    cases.sh("xce config apply policy.toml", folder)
    cases.sh("sacctmgr -iQ add account used; sacctmgr -iQ add user root account=used", folder)
    submit(folder, "-W -A used -c 4 --wrap 'sleep 2'")
    eventually(folder, "sshare -nP -A used -o rawusage | grep -c '^[1-9]'", "2")


def limits_are_listed_with_their_use(folder: pathlib.Path) -> None:
    cases.sh(
        "sacctmgr -iQ add account capped GrpTRES=cpu=60 MaxJobs=3 MaxWall=10;"
        "sacctmgr -iQ add user root account=capped",
        folder,
    )
    job = submit(folder, "-A capped -c 2 -t 5 --wrap 'exec sleep 300'")
    eventually(folder, f"squeue -h -j {job} -o %T", "RUNNING")
    show = "scontrol -o show assoc_mgr users=root account=capped flags=Assoc"
    expect_match(folder, show, r" UserName= .* GrpTRES=cpu=60\(2\),")
    expect_match(folder, show, r" UserName=root .* MaxWallPJ=10 .* MaxJobs=3\(1\) ")


def a_job_may_wait_for_a_hidden_one(folder: pathlib.Path) -> None:
    folder.chmod(0o777)
    hidden = submit(folder, "-H --wrap true")
    cases.sh("xce cluster privacy jobs", folder)
    try:
        for kind in ("afterok", "afterany"):
            sbatch = f"{AS_NOBODY} sbatch --parsable -d {kind}:{hidden} --wrap true"
            job = cases.sh(sbatch, folder).strip()
            eventually(folder, f"squeue -h -j {job} -o %r", "Dependency")
    finally:
        cases.sh("xce cluster privacy none", folder)


def a_selector_that_is_not_understood_changes_nothing(folder: pathlib.Path) -> None:
    job = submit(folder, "--wrap 'srun sleep 300; exec sleep 300'")
    step = f"squeue -h -s {job}.0 -o %i"
    eventually(folder, step, f"{job}.0")
    for command in (
        f"scancel {job}.",
        f"scancel {job}.extern",
        f"scontrol hold user={job}",
        f"scontrol requeue {job}.0",
        f"scontrol suspend {job}.0",
        f"scontrol update jobid={job}.0 comment=x",
    ):
        expect_match(folder, command, "Invalid job id", code=1)
    expect_match(folder, "scontrol delete partition=short nodes=n1", "takes only a name", code=1)
    cases.sh(f"scancel -u daemon {job}.0", folder)
    expect(folder, f"squeue -h -j {job} -o '%T %k'; {step}", f"RUNNING (null)\n{job}.0")
    cases.sh(f"scancel -u 0 {job}.0", folder)
    eventually(folder, step, "")
    expect_match(folder, f"scancel -M other {job}", "No cluster 'other' known", code=1)
    for command in (f"scancel {job}", f"scontrol hold {job}", "squeue", "sinfo", "sprio", "sdiag"):
        expect_match(folder, f"SLURM_CLUSTERS=other {command}", "No cluster 'other' known", code=1)


def no_word_is_dropped_silently(folder: pathlib.Path) -> None:
    for command in ("sacct", "sdiag", "sprio", "squeue", "sshare"):
        expect_match(folder, f"{command} stray", "Unrecognized option: stray", code=1)
    expect_match(folder, "sinfo stray", "warning: ignoring the argument stray")
    expect_match(folder, "sstat -j 1 stray || true", "warning: ignoring the arguments")
    expect_match(folder, "scontrol write config a b", "too many arguments", code=1)


def files_may_come_from_windows(folder: pathlib.Path) -> None:
    files = {"hosts": "n2\r\n", "tasks": "0 echo one\r\n", "exported": "A=1\0"}
    for name, text in files.items():
        (folder / name).write_bytes(text.encode("utf-8-sig"))
    job = "sbatch -Q -W -o out -F hosts --export-file=exported --wrap 'echo $A $SLURM_NODELIST'"
    expect(folder, f"{job} > /dev/null; cat out", "1 n2")
    expect(folder, "srun -Q --multi-prog tasks | cat -v", "one")
    expect(folder, "scontrol show hostlist $PWD/hosts", "n2")
    (folder / "latin").write_bytes(b"# n1\n# M\xfcller\n")
    for command in ("sbatch --wrap true -F", "xce config apply", "xce topology import"):
        refusal = "latin is not valid UTF-8 on line 2; save it as UTF-8"
        expect_match(folder, f"{command} latin", refusal, code=2 if "xce" in command else 1)


def a_time_limit_needs_a_unit(folder: pathlib.Path) -> None:
    for command in (
        "queue modify short --max-time",
        "account modify lab --max-time",
        "reservation create exam --hosts n1 --duration",
    ):
        expect_match(folder, f"xce {command} 90", "'90' has no unit", code=2)


def a_uid_names_its_user(folder: pathlib.Path) -> None:
    create = "scontrol create reservation=by_uid starttime=now+1day duration=5 nodes=n1"
    cases.sh(f"{create} users=$(id -u nobody)", folder)
    expect_match(folder, "scontrol show reservation by_uid", " Users=nobody ")
    cases.sh("scontrol delete reservation=by_uid", folder)
    expect_match(folder, "scontrol -o show assoc_mgr users=0 flags=assoc", " UserName=root ")
    expect_match(folder, "scrontab -u $(id -u nobody) -l", "no crontab for nobody", code=1)
    job = submit(folder, "-H --wrap true")
    expect(folder, f"squeue -h -j {job} -u daemon --me -o %u", "root")
    expect(folder, f"squeue -h -j {job} --me -u daemon -o %u", "")


ALL = [
    a_selector_that_is_not_understood_changes_nothing,
    no_word_is_dropped_silently,
    files_may_come_from_windows,
    a_time_limit_needs_a_unit,
    a_uid_names_its_user,
    a_script_may_come_from_another_users_pipe,
    a_list_of_tasks_costs_few_requests,
    an_outcome_of_an_unknown_job_is_refused,
    a_drained_host_is_selected_and_has_an_event,
    an_array_is_unfinished_until_its_last_task_ends,
    accounts_and_qos_may_be_typed_in_capitals,
    an_account_may_have_an_at_sign,
    the_configuration_follows_the_settings,
    sshare_has_usage_without_fair_share,
    limits_are_listed_with_their_use,
    a_job_may_wait_for_a_hidden_one,
]

if __name__ == "__main__":
    sys.exit(cases.run([(case.__name__, case) for case in ALL]))
