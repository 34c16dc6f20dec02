#!/usr/bin/env python3
"""What happens to a job after its submission, and how Slurm's commands report it."""

import pathlib
import sys
from collections.abc import Callable

import cases
import checks

CASES = []


def case(function: Callable[[pathlib.Path], None]) -> None:
    CASES.append((function.__name__, function))


@case
def handler_commands_survive(folder: pathlib.Path) -> None:
    (folder / "job").write_text(
        "#!/bin/bash\n"
        "trap 'sleep 0.3; echo $? > saved.$SLURM_JOB_ID; exit' TERM USR1\n"
        "for i in {1..150}; do sleep 100 & done\n"
        "echo up > up.$SLURM_JOB_ID; wait\n"
    )
    for options in ("", "--full --signal=USR1") * 3:
        job = checks.submit(folder, "job")
        checks.eventually(folder, f"cat up.{job}", "up")
        checks.await_state(folder, job, "RUNNING")
        cases.sh(f"scancel {options} {job}", folder)
        checks.eventually(folder, f"wc -l < saved.{job}", "1")
        checks.expect(folder, f"cat saved.{job}", "0")


@case
def script_that_a_signal_kills_has_failed(folder: pathlib.Path) -> None:
    for command, result in (
        ("scancel --full -s TERM", "FAILED|0:15\nCANCELLED|0:15"),
        ("scancel --batch -s USR1", "FAILED|0:10\nCANCELLED|0:10"),
        ("xce kill", "CANCELLED|0:0\nCANCELLED|0:15"),
    ):
        job = checks.submit(folder, "--wrap 'exec sleep 600'")
        checks.await_state(folder, job, "RUNNING")
        cases.sh(f"{command} {job}", folder)
        sacct = f"sacct -nP -j {job} -o state,exitcode | sed 's/ by [0-9]*//'"
        checks.eventually(folder, sacct, result)


@case
def script_that_a_signal_kills_is_not_retried(folder: pathlib.Path) -> None:
    for command in ("scancel --batch -s TERM", "xce kill -s TERM"):
        job = checks.submit(folder, "--retries 2 --wrap 'exec sleep 600'")
        checks.await_state(folder, job, "RUNNING")
        cases.sh(f"{command} {job}", folder)
        checks.eventually(folder, f"squeue -h -t all -j {job} -o %T", "CANCELLED")


@case
def file_patterns_include_the_last_digit_and_the_restarts(folder: pathlib.Path) -> None:
    pattern = "50%run.%2b.%%r"
    step = f"srun -o {pattern}.step echo x"
    cases.sh(f"sbatch --wait --array 12 -o {pattern} --wrap '{step}'", folder)
    checks.expect(folder, "ls", "500un.02.%r\n500un.02.%r.step")


@case
def step_gets_each_signal_once(folder: pathlib.Path) -> None:
    # The task notes who sent each USR1. It ends at a USR2, which srun forwards after any USR1.
    (folder / "task.py").write_text(
        "import os, signal\n"
        "wanted = {signal.SIGUSR1, signal.SIGUSR2}\n"
        "signal.pthread_sigmask(signal.SIG_BLOCK, wanted)\n"
        "print('up', flush=True)\n"
        "while (got := signal.sigwaitinfo(wanted)).si_signo == signal.SIGUSR1:\n"
        "    print('forwarded' if got.si_pid == os.getppid() else 'direct', flush=True)\n"
    )
    for command, way in (
        ("scancel --full -s USR1", "direct"),
        ("xce kill -s USR1", "direct"),
        ("scancel -s USR1", "direct"),
        ("scancel --batch -s USR1", "forwarded"),
    ):
        job = checks.submit(folder, f"-o %j --wrap 'exec srun {sys.executable} task.py'")
        checks.eventually(folder, f"cat {job}", "up")
        checks.await_state(folder, job, "RUNNING")
        cases.sh(f"{command} {job}", folder)
        checks.eventually(folder, f"cat {job}", f"up\n{way}")
        cases.sh(f"scancel --batch -s USR2 {job}", folder)
        checks.await_state(folder, job, "COMPLETED")
        checks.expect(folder, f"cat {job}", f"up\n{way}")


def start_two_steps(folder: pathlib.Path) -> list[str]:
    """Also waits for the tasks, which start only after their step is RUNNING."""
    script = """'srun sh -c "echo up; exec sleep 600"; exit 0'"""
    jobs = [checks.submit(folder, f"-o %j --wrap {script}") for _ in range(2)]
    for job in jobs:
        checks.eventually(folder, f"cat {job}", "up")
        checks.eventually(folder, f"sacct -nP -j {job}.0 -o state", "RUNNING")
    return jobs


@case
def naming_a_step_does_not_signal_the_script_of_another_job(folder: pathlib.Path) -> None:
    jobs = start_two_steps(folder)
    cases.sh(f"scancel -s USR1 {jobs[0]}.0 {jobs[1]}", folder)
    for job in jobs:
        checks.await_state(folder, job, "COMPLETED")


@case
def naming_a_batch_step_does_not_signal_the_script_of_another_job(folder: pathlib.Path) -> None:
    jobs = start_two_steps(folder)
    cases.sh(f"scancel -s USR1 {jobs[0]}.batch {jobs[1]}", folder)
    checks.await_state(folder, jobs[0], "FAILED")
    checks.await_state(folder, jobs[1], "COMPLETED")


@case
def stopped_step_gets_sigterm_once(folder: pathlib.Path) -> None:
    # The task notes who sent each TERM, until the end of its grace period.
    (folder / "task.py").write_text(
        "import os, signal\n"
        "signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})\n"
        "print('up', flush=True)\n"
        "while got := signal.sigwaitinfo({signal.SIGTERM}):\n"
        "    print('forwarded' if got.si_pid == os.getppid() else 'direct', flush=True)\n"
    )
    step = f"exec srun --jobid=$XCE_JOB_ID {sys.executable} task.py"
    ways = {}
    for command, way in (
        ("kill", "direct"),
        ("requeue --hold", "direct"),
    ):
        submit = f"xce submit --quiet -o %j -e /dev/null --grace 4s -- sh -c '{step}'"
        job = cases.sh(submit, folder).strip()
        checks.eventually(folder, f"cat {job}", "up")
        checks.await_state(folder, job, "RUNNING")
        cases.sh(f"xce {command} {job}", folder)
        ways[job] = way
    for job, way in ways.items():
        checks.eventually(folder, f"squeue -h -t running,completing -j {job}", "")
        checks.expect(folder, f"cat {job}", f"up\n{way}")
        cases.sh(f"xce kill {job}", folder)


@case
def step_that_is_stopped_in_two_ways_gets_sigterm_once(folder: pathlib.Path) -> None:
    # Task 0 notes each TERM, until the end of its grace period. Another task fails at the first.
    (folder / "task.py").write_text(
        "import os, signal\n"
        "signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})\n"
        "print('up', flush=True)\n"
        "while signal.sigwaitinfo({signal.SIGTERM}) and os.environ['SLURM_PROCID'] == '0':\n"
        "    open(os.environ['SLURM_JOB_ID'] + '.terms', 'a').write('term\\n')\n"
        "raise SystemExit(1)\n"
    )
    jobs = []
    for step, started, command in (
        ("srun", "up", "modify --time 1s"),
        ("srun --overlap srun --overlap", "up", "kill"),
        ("srun --overcommit -n 2 -K", "up\nup", "kill"),
    ):
        job = checks.submit(
            folder, f"-o %j --grace=4 --wrap 'exec {step} {sys.executable} task.py'"
        )
        checks.eventually(folder, f"cat {job}", started)
        checks.await_state(folder, job, "RUNNING")
        cases.sh(f"xce {command} {job}", folder)
        jobs.append(job)
    for job in jobs:
        checks.eventually(folder, f"squeue -h -t running,completing -j {job}", "")
        checks.expect(folder, f"cat {job}.terms", "term")


@case
def run_refuses_what_it_would_drop(folder: pathlib.Path) -> None:
    checks.expect_match(folder, "xce run --tasks 2 --requeue -- true 2>&1", "cannot restart", 122)
    lost = "standard input does not reach a job with --"
    checks.expect_match(folder, "xce run --retries 1 -- cat </etc/passwd 2>&1", lost, 122)
    checks.expect_match(folder, ": | xce run --retries 1 -- echo ran", "^ran$")
    # The input comes only while the job runs.
    wait = "until [ -e {} ]; do sleep 0.1; done".format
    writer, job = f"({wait('runs')}; echo late; touch sent)", f"touch runs; {wait('sent')}"
    ran = f"the job ran without its input: {lost}"
    checks.expect_match(folder, f"{writer} | xce run -o out -- sh -c '{job}' 2>&1", ran, 1)


@case
def sacct_never_shows_configuring(folder: pathlib.Path) -> None:
    cases.sh("mkfifo pipe", folder)  # the job cannot start until this has a reader
    job = checks.submit(folder, "-o pipe --wrap true")
    checks.await_state(folder, job, "CONFIGURING")
    checks.expect(folder, f"sacct -nXP -j {job} -o state", "PENDING")


@case
def sreport_counts_every_attempt(folder: pathlib.Path) -> None:
    cases.sh("sacctmgr -iQ add account again; sacctmgr -iQ add user root account=again", folder)
    report = "sreport -nP -t sec user top accounts=again format=used end=now+1hour"
    script = "[ -e once ] || { touch once; sleep 1; exit 1; }"
    cases.sh(f"sbatch -W -A again -c 10 --retries 1 --wrap '{script}'", folder)
    checks.expect_match(folder, report, r"\A\d{2,}\n\Z")
    cases.sh("sbatch -W -A again -w n1 --retries 22 --wrap false", folder, code=1)
    checks.expect_match(folder, report, r"\A\d{2,}\n\Z")
    checks.expect_match(folder, "xce report --json --since 2d -A again", '"attempts":25,')


@case
def sreport_follows_the_account_tree(folder: pathlib.Path) -> None:
    cases.sh("sacctmgr -iQ add account faculty", folder)
    for name in ("bio", "chem"):
        cases.sh(f"sacctmgr -iQ add account {name} parent=faculty", folder)
        cases.sh(f"sacctmgr -iQ add user root account={name}", folder)
        cases.sh(f"sbatch -W -A {name} -c 8 --wrap 'sleep 1'", folder)
    report = "sreport -nP -t sec cluster AccountUtilizationByUser accounts=faculty end=now+1hour"
    rows = "faculty| bio| bio|root chem| chem|root"
    checks.expect(folder, f"{report} format=account,login | xargs", rows)
    total, bio, _, chem, _ = map(int, cases.sh(f"{report} format=used", folder).split())
    if total == 0 or total != bio + chem:
        raise cases.Failed(f"{total} is not the sum of {bio} and {chem}")


@case
def failing_task_keeps_its_code(folder: pathlib.Path) -> None:
    (folder / "task").write_text(
        '[ $SLURM_PROCID = 0 ] && { trap "$2" TERM; touch up.$1; exec sleep 100; }\n'
        "until [ -e up.$1 ]; do sleep 0.1; done; exit $1\n"
    )
    steps = 'srun -K -n2 sh ../task 41 -; srun -K -n2 sh ../task 42 ""'
    for job in [
        checks.submit(folder, f"-N{hosts} -n2 --wrap 'mkdir {hosts}; cd {hosts}; {steps}'")
        for hosts in (1, 2)
    ]:
        checks.await_state(folder, job, "FAILED")
        checks.eventually(folder, f"sacct -nP -j {job}.0,{job}.1 -o exitcode", "41:0\n42:0")
        checks.expect(folder, f"sacct -nXP -j {job} -o derivedexitcode", "42:0")


@case
def start_and_end_time(folder: pathlib.Path) -> None:
    (folder / "span").write_text("echo $((SLURM_JOB_END_TIME - SLURM_JOB_START_TIME))\n")
    batch = "sbatch -QW -t 5 -o out --wrap 'sh span; srun -t 1 sh span'; cat out"
    checks.expect(folder, batch, "300\n300")
    for command in ("srun", "salloc"):
        checks.expect(folder, f"{command} -Q -t 5 sh span", "300")


@case
def drain_forms(folder: pathlib.Path) -> None:
    update = "scontrol update nodename"
    drained = "sinfo -hN -t drain -o %N:%E | sort -u | xargs"
    cases.sh(f"{update}=n2 state=undrain", folder)
    checks.expect_match(folder, f"{update}=n2 reason=disk", "only a drained host", code=1)
    cases.sh(f"{update}=ALL state=drain reason=outage", folder)
    try:
        cases.sh(f"{update}=n3 reason=disk; {update}=n1 state=undrain", folder)
        checks.expect(folder, drained, "n2:outage n3:disk n4:outage")
    finally:
        cases.sh(f"{update}=ALL state=resume", folder)
    checks.expect(folder, drained, "")


@case
def script_on_path(folder: pathlib.Path) -> None:
    (folder / "bin").mkdir()
    for script in ("bin/task.sh", "task.sh"):  # the working directory comes first
        (folder / script).write_text(f"#!/bin/sh\necho {script}\n")
        checks.expect(folder, "PATH=$PWD/bin:$PATH sbatch -QW -o out task.sh; cat out", script)


@case
def variables_count_as_options(folder: pathlib.Path) -> None:
    for command in ("SBATCH_SEGMENT_SIZE=2 sbatch -N3 --wrap", "SRUN_SEGMENT_SIZE=2 srun -N3"):
        checks.expect_match(folder, f"{command} true", "multiple of the segment size", code=1)
    checks.expect_match(folder, "SBATCH_NETWORK=x sbatch --wrap true", "--network has no effect")
    batch = "SBATCH_TRES_PER_TASK=cpu=3 sbatch -QW -o out --wrap 'echo $SLURM_CPUS_PER_TASK'"
    checks.expect(folder, f"{batch}; cat out", "3")
    batch = "SBATCH_TRES_PER_TASK=cpu=3,gres/gpu=1 sbatch -QW -n1 -c2 -o out --wrap"
    checks.expect(folder, f"{batch} 'echo $SLURM_TRES_PER_TASK'; cat out", "cpu=2,gres/gpu=1")
    show = "printenv SLURM_TRES_PER_TASK"
    checks.expect(folder, f"SALLOC_TRES_PER_TASK=cpu=3 salloc -Q -c2 {show}", "cpu=2")
    checks.expect(folder, f"salloc -Q --tres-per-task=cpu=3 srun -n1 -c2 {show}", "cpu=2")
    checks.expect(folder, "SRUN_OUTPUT=step srun -Q echo hello >/dev/null; cat step", "hello")


@case
def other_spellings_of_values(folder: pathlib.Path) -> None:
    options = "-C small,small --qos=Normal --signal=b:USR1@7200 -d Singleton -m Cyclic -x 'n2 n3'"
    job = checks.submit(folder, f"-H {options} --wrap true")
    show = f"squeue -h -j {job} -o '%f %q %E'"
    checks.expect(folder, show, "small&small normal singleton(unfulfilled)")
    cases.sh(f"scontrol update jobid={job} QOS=NORMAL Dependency=0", folder)
    checks.expect(folder, show, "small&small normal (null)")


@case
def variables_without_options(folder: pathlib.Path) -> None:
    checks.expect(folder, "SLURM_UMASK=027 sbatch -QW -o out --wrap umask; cat out", "0027")
    checks.expect_match(folder, "SLURM_UMASK=9 srun true", "SLURM_UMASK", code=255)
    cases.sh("SLURM_EXIT_ERROR=63 sbatch -p nope --wrap true", folder, code=63)
    cases.sh("SLURM_EXIT_IMMEDIATE=64 salloc -I1 --begin=now+1hour true", folder, code=64)
    checks.expect_match(folder, "SLURM_TEST_EXEC=1 srun nope", "Can not execute", code=1)
    checks.expect(folder, "SLURM_WORKING_DIR=/usr srun -Q pwd", "/usr")
    checks.expect(folder, "SLURM_CPUS_PER_TASK=3 srun -Q printenv SLURM_JOB_CPUS_PER_NODE", "3")
    checks.expect(folder, "A=1 SLURM_EXPORT_ENV=NONE SRUN_EXPORT_ENV=ALL srun -Q printenv A", "1")


@case
def variables_follow_updates(folder: pathlib.Path) -> None:
    show = "echo $SLURM_NTASKS,$SLURM_CPUS_PER_TASK,$SLURM_MEM_PER_NODE,$SLURM_MEM_PER_CPU"
    for request, update, shown in (
        ("-n4 -c8 --mem=8G", "NumTasks=3 CPUsPerTask=2 MinMemoryNode=1000", "3,2,1000,"),
        ("", "NumTasks=3 MinMemoryNode=300", "3,,300,"),
        ("-N2 --ntasks-per-node=2 --mem=100", "NumNodes=1", "2,,100,"),
        ("--gres=gpu:1 --mem-per-gpu=100", "MinMemoryNode=300", ",,300,"),
        ("--mem=8G", "MinMemoryCPU=100", ",,,100"),
        ("--mem-per-cpu=100", "MinMemoryNode=300", ",,300,"),
    ):
        job = checks.submit(folder, f"-H -o out {request} --wrap '{show}'")
        cases.sh(f"scontrol update jobid={job} {update}; scontrol release {job}", folder)
        checks.await_state(folder, job, "COMPLETED")
        checks.expect(folder, "cat out", shown)


@case
def requeued_job_lists_each_step_once(folder: pathlib.Path) -> None:
    job = checks.submit(folder, "--wrap 'srun true; sleep 100'")
    checks.eventually(folder, f"sacct -nP -j {job}.0 -o state", "COMPLETED")
    for command, state in (("scontrol requeuehold", "PENDING"), ("scancel", "CANCELLED")):
        cases.sh(f"{command} {job}", folder)
        checks.await_state(folder, job, state)
        checks.expect(folder, f"sacct -DnP -j {job}.0 -o jobid", f"{job}.0")
        checks.expect_match(folder, f"scontrol show job {job}", " Restarts=1 ")


@case
def sacct_lists_every_run(folder: pathlib.Path) -> None:
    script = '[ "$SLURM_RESTART_COUNT" = 23 ] || scontrol requeue $SLURM_JOB_ID'
    job = checks.submit(folder, f"--wrap '{script}'")
    runs = "".join(f"{run}|REQUEUED\n" for run in range(23)) + "23|COMPLETED"
    checks.eventually(folder, f"sacct -DXnP -j {job} -o restarts,state", runs)


@case
def running_step_keeps_its_finished_hosts(folder: pathlib.Path) -> None:
    (folder / "task").write_text("[ $SLURM_NODEID = 0 ] || sleep 100\n")
    job = checks.submit(folder, "-N3 -w n[1-3] --wrap 'srun sh task'")
    checks.eventually(folder, f"sstat -nP -j {job}.0 -o nodelist", "n[2-3]")
    checks.expect(folder, f"squeue -h --steps={job}.0 -o %N:%A", "n[1-3]:3")
    checks.expect_match(folder, f"scontrol show step {job}.0", r"NodeList=n\[1-3\]")


@case
def steps_are_selected_by_their_own_hosts(folder: pathlib.Path) -> None:
    job = checks.submit(folder, "-N3 -w n[1-3] --wrap 'srun -N1 -n1 -w n2 sleep 100'")
    checks.eventually(folder, f"squeue -h --steps={job}.0 -w n2 -o %N", "n2")
    checks.expect(folder, f"squeue -hs -j {job} -w n3", "")


@case
def wide_step_is_not_called_an_array(folder: pathlib.Path) -> None:
    job = checks.submit(folder, "-N2 --wrap 'srun false'")
    checks.await_state(folder, job, "FAILED")
    step = cases.sh(f"xce job {job} 2>/dev/null | awk '$1 == 0 {{print $3}}'", folder).strip()
    checks.expect_match(folder, f"xce job {step}", rf"(?s)\AStep 0 of job {job} (?!.*requeue)")


@case
def only_the_failed_dependency_is_marked(folder: pathlib.Path) -> None:
    good, bad = (checks.submit(folder, f"--wrap {command}") for command in ("true", "false"))
    job = checks.submit(folder, f"-d afterok:{good}:{bad} --wrap true")
    checks.eventually(folder, f"squeue -h -j {job} -o %r", "DependencyNeverSatisfied")
    checks.expect(folder, f"squeue -h -j {job} -o %E", f"afterok:{bad}(failed)")


@case
def first_task_tells_its_id_from_the_arrays(folder: pathlib.Path) -> None:
    (folder / "stop").write_text("scancel $SLURM_JOB_ID\n")
    for command, states in (
        ("scancel $SLURM_JOB_ID", "CA CD"),
        ("scancel $SLURM_ARRAY_JOB_ID", "CA CA"),
        ("scontrol requeuehold $SLURM_JOB_ID", "CD PD"),
        ("sh stop", "CA CD"),
        ("scancel ${SLURM_ARRAY_JOB_ID}_1", "CA CD"),
        ("false && scancel $SLURM_ARRAY_JOB_ID; sh stop", "CA CD"),
    ):
        script = f"[ $SLURM_ARRAY_TASK_ID = 2 ] && exit; {command}; sleep 100"
        job = checks.submit(folder, f"-a 1-2%1 --wrap '{script}'")
        checks.eventually(folder, f"squeue -hr -t all -j {job} -o %t | sort | xargs", states)


@case
def sacct_expands_arrays(folder: pathlib.Path) -> None:
    job = checks.submit(folder, "-H -a 1,5 --wrap true")
    checks.expect(folder, f"sacct --array -nP -j {job} -o jobid", f"{job}_1\n{job}_5")


@case
def json_refusal_has_its_code_on_stderr(folder: pathlib.Path) -> None:
    for command, reason in (
        ("submit -q nope -- true", "no_such_queue"),
        ("job 999999", "generic_noent"),
    ):
        checks.expect(folder, f"xce --json {command} 2>errors", "", code=3)
        checks.expect_match(folder, "tail -1 errors", f'^{{.*"reason_code":"{reason}".*}}$')


if __name__ == "__main__":
    sys.exit(cases.run(CASES))
