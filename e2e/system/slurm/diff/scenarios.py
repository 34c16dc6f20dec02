#!/usr/bin/env python3
"""Checks what the generated cases cannot: concurrent steps, signals, scripts and messages.

Runs in the test site. "real_slurm.sh scenarios.py" runs those that Slurm also passes.
"""

import pathlib
import subprocess
import sys
import tempfile

# A task that announces itself with the value of a variable, and waits for a second such task.
MEET = (
    """sh -c 'touch "met.$(printenv $0)"; until [ $(ls met.* | wc -l) = 2 ]; do sleep .1; done'"""
)
AWAIT = 'await() { until eval "$1"; do sleep .1; done; }'

# Name -> (script, expected output).
BOTH = {
    "concurrent steps get different GPUs": (
        f"""cat >job <<'END'
for i in 1 2; do srun -n1 --exact --gres=gpu:1 {MEET} CUDA_VISIBLE_DEVICES & done; wait
END
salloc -Q -n2 --gres=gpu:2 sh job; echo met.*""",
        "met.0 met.1",
    ),
    "concurrent steps spread over the hosts": (
        f"""cat >job <<'END'
for i in 1 2; do srun -N1 -n1 {MEET} SLURMD_NODENAME & done; wait
END
salloc -Q -w n1,n2 sh job; echo met.*""",
        "met.n1 met.n2",
    ),
    "a step gives up with --immediate": (
        f"""cat >job <<'END'
{AWAIT}
srun --exact sh -c 'touch runs; until [ -e done ]; do sleep .1; done' &
await '[ -e runs ]'; srun --immediate=1 --exact true 2>/dev/null; echo $?; touch done; wait
END
salloc -Q -n1 sh job""",
        "1",
    ),
    "an unset variable does not reach the tasks": (
        "A=1 sbatch -Q -W -o out --wrap 'unset A; srun printenv A || echo gone' ; tail -n1 out",
        "gone",
    ),
    "a task number selects the output": ("srun -n3 --output=1 printenv SLURM_PROCID", "1"),
    "an arbitrary distribution follows the list": (
        "srun -m arbitrary -w n2,n1,n2 -l printenv SLURMD_NODENAME | sort | cut -c4-",
        "n2 n1 n2",
    ),
    "task prolog and epilog run": (
        """printf '#!/bin/sh\\necho export A=set; echo print hello; echo unset B\\n' >before
printf '#!/bin/sh\\ntouch %s/ended\\n' "$PWD" >after; chmod +x before after
B=1 srun --task-prolog="$PWD/before" --task-epilog="$PWD/after" sh -c 'echo $A$B; exit 3' 2>err
echo $? end*""",
        "hello set 3 ended",
    ),
    "one Ctrl-C leaves the tasks running": (
        f"""{AWAIT}; set -m
srun sh -c 'touch runs; until [ -e done ]; do sleep .1; done; echo alive' 2>err &
await '[ -e runs ]'; kill -INT $!; await 'grep -q running err'; touch done; wait $!; echo $?""",
        "alive 0",
    ),
    "-v lists the options and the hosts": (
        "srun -v -J x -w n2 true 2>&1 | grep -c 'job-name  *: x\\|launching StepId=.* on host n2'",
        "2",
    ),
    "--prefer chooses a host": ("srun --prefer=big hostname", "n4"),
    "--bcast runs a copy of the program": (
        """printf '#!/bin/sh\\necho ${0##*/}\\n' >original; chmod +x original
srun -N2 --bcast="$PWD/copy" ./original""",
        "copy copy",
    ),
    "sbcast reaches only the hosts of a step": (
        """echo 'sbcast -j $SLURM_JOB_ID.$SLURM_STEP_ID task copy && echo sent' >task
salloc -Q -N2 srun -N1 -n1 sh task; cmp task copy""",
        "sent",
    ),
    "tasks learn where srun runs": (
        """set -- $(srun -w n2 printenv SLURM_LAUNCH_NODE_IPADDR SLURM_TOPOLOGY_ADDR)
ip route get "$1" | grep -o ^local; echo $2""",
        "local n2",
    ),
    "a line of --multi-prog may be continued": (
        r"printf '0 echo a \\\nb\n' >programs; srun --multi-prog programs",
        "a b",
    ),
    "a task epilog that hangs is killed": (
        """printf '#!/bin/sh\\nsleep 1000\\n' >after; chmod +x after
srun --task-epilog="$PWD/after" true 2>&1 | grep -c 'TaskEpilog failed status=9'
""",
        "1",
    ),
    "salloc names a pending job and its revocation": (
        f"""{AWAIT}; set -m
salloc -H true 2>err &
await 'grep -q queued err'; kill -INT $!; wait; grep -c 'Pending job allocation\\|revoked' err""",
        "2",
    ),
    "a refusal names what the queue lacks": (
        """for options in -N8 -n65 --gres=gpu:3 --gres=none:1; do
  sbatch $options --wrap true 2>&1 | tail -n1 | sed 's/.*: //' | cut -d' ' -f1,2
done; srun --test-only -N8 true 2>&1 | cut -d' ' -f1-4""",
        "Node count More processors Requested node Invalid generic allocation failure: Node count",
    ),
    "options that contradict the deadline are named": (
        """for option in --begin=now+2hours --time-min=120; do
  srun --deadline=now+1hour $option true 2>&1 | grep -o 'Incompatible begin\\|Invalid time-min'
done""",
        "Incompatible begin Invalid time-min",
    ),
    "a pending job shows the hosts that it needs": (
        "job=$(sbatch --parsable -H -n17 --wrap true); squeue -h -j $job -o %D; scancel $job",
        "2",
    ),
    "scontrol -d shows a job's GPUs": (
        "srun --gres=gpu:2 sh -c 'scontrol -d show job $SLURM_JOB_ID' | grep -o '[A-Z_]*GRES=.*'",
        "JOB_GRES=gpu:2 GRES=gpu:2(IDX:0-1)",
    ),
    "sbatch hands its open mode to srun": (
        """echo old >log; sbatch -WQ -o /dev/null --open-mode=append --wrap 'srun -o log echo new'
cat log""",
        "old new",
    ),
    "a node has a load and free memory": (
        "scontrol -o show node n1 | grep -cE 'CPULoad=[0-9.]+ .*FreeMem=[0-9]+ .*BootTime=2'",
        "1",
    ),
    "a pending task shares the ID of its array until it is changed": (
        """job=$(sbatch --parsable -a 4-6 --begin=now+1hour --wrap true)
for id in ${job}_5 0_5; do
  scontrol show job $id | grep -c "^JobId=$job ArrayJobId=$job ArrayTaskId=5 "
done; scontrol update job=${job}_5 timelimit=2
scontrol show job ${job}_5 | grep -c "^JobId=$job "; scancel $job""",
        "1 1 0",
    ),
    "--bbf inserts a file into the script": (
        "echo 'echo first' >part; sbatch -Q -W -o out --bbf=part --wrap 'echo second'; cat out",
        "first second",
    ),
    "host names expand in Slurm's order": (
        "scontrol show hostnames 'a[0-1]b[2-3]c[4],n1,n1'",
        "a0b2c4 a1b2c4 a0b3c4 a1b3c4 n1 n1",
    ),
    "fewer tasks than --ntasks-per-node allows are spread evenly": (
        """sbatch -Q -W -o out -N2 -n6 --ntasks-per-node=8 --wrap \
'echo $SLURM_JOB_CPUS_PER_NODE; srun printenv SLURM_STEP_TASKS_PER_NODE | uniq'; cat out""",
        "3(x2) 3(x2)",
    ),
    "several GPUs per node with one per task need a number of tasks": (
        """job() { sbatch -Q -W -o out -N2 --gpus-per-node=2 --gpus-per-task=1 "$@"; }
job --wrap true 2>/dev/null; echo $?; job --ntasks-per-node=2 --wrap 'srun hostname'; wc -l <out""",
        "1 4",
    ),
    "an inherited --cpus-per-gpu confines a step": (
        "salloc -Q --exclusive --gres=gpu:2 --cpus-per-gpu=1 srun -n1 printenv SLURM_CPUS_ON_NODE",
        "2",
    ),
    "--ntasks-per-node holds with --ntasks-per-socket": (
        "sbatch -N2-4 --ntasks-per-node=4 --ntasks-per-socket=2 --wrap true 2>/dev/null; echo $?",
        "1",
    ),
    "an empty filter selects no job": (
        """job=$(sbatch --parsable -H -J a,b --wrap true)
for option in -n -u -p -A -q -R -t; do scancel $option '' >/dev/null 2>&1; done
for option in -n -u -p -A -q -j; do squeue -h -o "$option" $option '' 2>/dev/null; done
squeue -h -j $job -o %T; scancel -n a,b; squeue -h -j $job -o %T""",
        "PENDING",
    ),
    "a step gets the script's changes to an exported variable": (
        """sbatch -Q -W -o out --export=ALL,A=1,B=1 --wrap 'A=2; unset B; srun printenv A B'
cat out""",
        "2 1",
    ),
    "a step's files have the job's name": (
        """sbatch -Q -W -J mine -o /dev/null --wrap 'srun -o %x.%t.out -e %x.err echo hello'
cat mine.0.out mine.err""",
        "hello",
    ),
}
XCE_ONLY = {
    "a GPU count that is not a number is invalid": (
        "srun --gres=gpu:a100:many true 2>&1 | grep -c 'Invalid generic resource'",
        "1",
    ),
    "an empty variable of scancel counts as unset": (
        """job=$(sbatch --parsable -H --wrap true); export SCANCEL_ACCOUNT=
scancel 2>/dev/null; squeue -h -j $job -o %T; scancel $job; squeue -h -j $job -o %T""",
        "PENDING",
    ),
    "a typed --export applies although the job has the same": (
        """sbatch -Q -W -o out --export=ALL,A=1 --wrap 'A=2; srun --export=ALL,A=1 printenv A'
cat out""",
        "1",
    ),
    "a step from outside has its job's name in its files": (
        """salloc -Q -J mine sh -c 'SLURM_JOB_NAME=other srun -o %x.out echo hello'
cat mine.out""",
        "hello",
    ),
    "output directories are created": (
        "sbatch -Q -W -o a/b/out --wrap 'srun -o c/%t echo task; echo script'; cat a/b/out c/0",
        "script task",
    ),
    "--export without ALL loads the login environment": (
        """echo 'export APPS=/a; module() { echo loaded; }; export -f module' >.profile
printf '#!/bin/bash\\necho $APPS; module; srun echo found' >job
sbatch -Q -W -o out --export=HOME="$PWD",SHELL=/bin/bash job; cat out""",
        "/a loaded found",
    ),
    "the parts of a heterogeneous step have consecutive ranks": (
        "srun -Q -l -n1 echo a : -n2 echo b | sort",
        "0: a 1: b 2: b",
    ),
    "--profile warns, unless it is off": (
        "for type in task none; do srun --profile=$type echo ran 2>&1 | cut -c1-24; done",
        "srun: warning: --profile ran ran",
    ),
    "only frequencies and GRES flags that change nothing are accepted": (
        """for option in --cpu-freq=2400000 --gpu-freq=high,memory=low --gres-flags=other; do
  srun $option echo ran 2>&1 | cut -d' ' -f3
done; srun --cpu-freq=Performance --gpu-freq=high --gres-flags=enforce-binding echo ran 2>&1""",
        "--cpu-freq --gpu-freq --gres-flags ran",
    ),
    "scontrol write config describes the hosts and queues": (
        """scontrol write config saved; grep -c '^NodeName=n4 .*Gres=gpu:2 .*CPUs=16$' saved
grep -c '^PartitionName=short .*MaxTime=00:10:00 Nodes=n.1-2. ' saved; grep ^KillWait saved""",
        "Slurm config saved to saved 1 1 KillWait=30",
    ),
    "a deadline that is too near is not blamed on the queue's limit": (
        "sbatch --deadline=now+1hour -t120 --wrap true 2>&1 | tail -n1 | sed 's/.*: //'",
        "Job cannot finish by its deadline",
    ),
    "an option that would change the job is refused by name": (
        """for option in --extra=a --core-spec=1 --reboot; do
  srun $option echo ran 2>&1 | cut -d' ' -f3
done; srun --resv-ports=0 --core-spec=0 --mem-bind=local --send-libs=no echo ran 2>&1""",
        "--extra --core-spec --reboot ran",
    ),
    "an option without an effect only prints a warning": (
        """for o in mcs-label=a network=a accel-bind=g resv-ports mem-bind=map_mem:0 send-libs; do
  srun --$o echo ran 2>&1 | cut -d' ' -f3
done""",
        "--mcs-label ran --network ran --accel-bind ran --resv-ports ran --mem-bind ran "
        "--send-libs ran",
    ),
    "sacct finds an earlier attempt by its host": (
        f"""{AWAIT}
job=$(sbatch --parsable -w n1 --requeue --wrap 'touch began; sleep 60')
await '[ -e began ]'; scontrol requeuehold $job
await '[ -n "$(squeue -h -t PD -j $job)" ]'
sacct -DXnP -N n1 -j $job -o state; sacct -DXnP -N n1 -o jobid,state | sed -n "s/^$job|//p"
scancel $job""",
        "REQUEUED REQUEUED",
    ),
    "unsupported changes are refused by name": (
        """{ salloc -Q -N2 sh -c 'scontrol update job $SLURM_JOB_ID numnodes=1'
scontrol takeover; sacctmgr load a; sdiag --reset
} 2>&1 | grep -c 'is not supported; '
""",
        "4",
    ),
    "a job's name cannot reorder a line": (
        r"""job=$(sbatch --parsable -H -J $'a\xe2\x80\xaeb' --wrap true)
squeue -h -j $job -o %j; scancel $job""",
        "a???b",
    ),
    "scontrol top keeps the order of its list": (
        """submit() { sbatch --parsable --begin=now+1hour -J $1 --wrap true; }
a=$(submit a) b=$(submit b); scontrol top $a,$b
squeue -h -j $a,$b -S -Q -o %j; scancel $a $b""",
        "a b",
    ),
    "JSON reports a job's options and its failed steps": (
        """job=$(sbatch --parsable -W --time-min=5 --contiguous --wrap 'srun false; true')
show() { python3 -c "import json, sys; job = json.load(sys.stdin)['jobs'][0]; print($1)"; }
squeue --json -t all -j $job | show 'job["time_minimum"]["number"], job["contiguous"]'
sacct --json -j $job | show '*job["derived_exit_code"]["status"]'
""",
        "5 True ERROR",
    ),
}


def main() -> int:
    is_slurm = pathlib.Path("/run/cluster/slurmctld.log").exists()
    scenarios = BOTH if is_slurm else BOTH | XCE_ONLY
    failed = 0
    for name, (script, expected) in scenarios.items():
        with tempfile.TemporaryDirectory() as folder:
            done = subprocess.run(
                ["timeout", "-k1", "120", "bash", "-c", script],
                cwd=folder,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                check=False,
            )
        if done.stdout.split() != expected.split():
            failed += 1
            print(f"FAILED {name}: got {done.stdout!r}, expected {expected!r}")
            print(f"exit code {done.returncode}\n{done.stderr}")
            subprocess.run(["scancel", "-u", "root"], check=False)
    print(f"{len(scenarios) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
