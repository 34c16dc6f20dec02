"""Short scripts for what one command in the scene cannot show. No I/O.

Each prints only what must be equal in Slurm and XCE, such as a relation between measurements.
"""

from query import WHEN, Column, Query

# Each of these is in Slurm's getopt tables, but not in the lists of generate.py.
_UNLISTED = (
    "sacct -X -j 1 --fields=jobid",
    "sacct --help-fields",
    "sacct --helpstate",
    "squeue --accounts=lab --nodes=n1 --partitions=short",
    "squeue --helpformat",
    "squeue --helpFormat",
    "squeue --helpstate",
    "sinfo --helpformat",
    "sinfo --helpFormat",
    "sprio --helpformat",
    "sdiag --clusters=xce",
    "scancel --cron -n other",
)
# Not as root, who in XCE may use any account and queue.
_SBATCH = "setpriv --reuid=daemon --regid=daemon --clear-groups sbatch -D /"
_REFUSED = (
    "-p short --gres=gpu:1",
    "-p short -C big",
    "--mem=1T",
    "-N9",
    "-p other",
    "-A other",
    "-q other",
    "-p short -t 3:00:00",
)
# The first task uses more memory and CPU time than the second.
_UNEQUAL_TASKS = """
task='import os, time
first = os.environ["SLURM_PROCID"] == "0"
held = b"x" * ((150 if first else 1) << 20)
while first and time.process_time() < 2.5: pass
time.sleep(2.5)'
job=$(srun -Q %s --mem=1G sh -c 'echo $SLURM_JOB_ID; exec python3 -c "$0"' "$task" | sort -u)
for try in $(seq 40); do
  sacct -nP -j $job.0 -o jobid,state | grep -q '[.]0|COMPLETED' && break; sleep 0.3
done
sacct -nP --units=K -j $job.0 -o jobid,maxrss,averss,tresusageinave,tresusageintot |
  grep '^[0-9]*[.]0|' | python3 -c 'import re
_, most, mean, means, totals = input().split("|")
kb = lambda text: float(re.search(r"([0-9.]+)K", text)[1])
value = lambda name, text: dict(one.split("=") for one in text.split(",")).get(name)
print("CPU mean below total:", value("cpu", means) < value("cpu", totals))
print("mean below maximum:", kb(mean) < 0.8 * kb(most) if mean else %s)
print("mean repeated:", (value("mem", means) or "") == mean)
if total := value("mem", totals): assert abs(kb(total) - 2 * kb(mean)) < 4'
"""
_CRONTAB = """
if ! command -v xce >/dev/null; then
  echo ScronParameters=enable >>/etc/slurm/slurm.conf; scontrol reconfigure
fi
printf '#SCRON -J cron --dependency=singleton\\n0 3 * * * env | wc\\n' >table
for try in $(seq 20); do scrontab table >/dev/null 2>&1 && break; sleep 0.5; done
scontrol show job "$(squeue -h -n cron -o %i)" | grep -o 'CronJob=.*\\|Command=/'
scrontab -r
"""
_DENIED_QUEUE = f"""
scontrol update PartitionName=short AllowGroups=bin
for parts in '-p short' '-p normal : -p short'; do
  {_SBATCH} $parts --wrap true 2>&1 | tail -n 1
done
scontrol update PartitionName=short AllowGroups=ALL
"""
# Unlike Slurm, XCE must escape a control character of the range C1.
_ODD_TEXT = r"""
job=$(sbatch --parsable -H -J "$(printf 'a\302\233b')" --wrap true)
squeue --json -j $job | python3 -c 'import json, shutil, sys
text = sys.stdin.buffer.read().decode()
print(ascii(json.loads(text)["jobs"][0]["name"]))
assert "\x9b" not in text or not shutil.which("xce")'
scancel $job
"""
# Idle, partly used and full hosts, with and without a drain.
_STATE_FILTERS = """
until [ -z "$(squeue -h -t R,CG -o %i)" ]; do sleep 0.2; done
show() {
  for state in alloc mix idle drain draining drained; do
    echo "$1 $state: $(sinfo -hN -p short -t $state -o %N | xargs)"
  done
}
for cpus in 1 16; do
  job=$(sbatch --parsable -p short -w n1 -c$cpus -t 5 -o /dev/null --wrap 'exec sleep 300')
  until [ "$(squeue -h -j $job -o %T)" = RUNNING ]; do sleep 0.2; done
  show "$cpus CPUs"
  scontrol update nodename=n[1-2] state=drain reason=x
  show "$cpus CPUs, drain"
  scontrol update nodename=n[1-2] state=resume
  scancel $job
  until [ -z "$(squeue -h -t R,CG -o %i)" ]; do sleep 0.2; done
done
"""
# The first task has the array's ID in XCE, and the last one in Slurm.
_STEP_OF_TASK = """
job=$(sbatch --parsable -a 1-3 -t 5 -o /dev/null --wrap 'exec sleep 300')
until [ "$(squeue -h -j ${job}_2 -o %T)" = RUNNING ]; do sleep 0.2; done
id=$(squeue -h -j ${job}_2 -o %A)
for try in $(seq 40); do
  sstat -anP -j $id -o jobid 2>/dev/null | sed "s/^$id[.]/ID./" | grep batch && break; sleep 0.3
done
scancel $job
"""
_OVERLAPS = ("n[1,1-2,2]", "n[3,1-3]x", "r[1,1]n[2,1-2]", "a[1-2]b[1,1]c[3,3-4]")


def _probe(script: str, when: str = "after") -> Query:
    return Query(("sh", "-c", script.strip()), ((WHEN, when),), columns=(Column("line"),))


def _exit_codes(lines: tuple[str, ...]) -> Query:
    return _probe("\n".join(f'{line} >/dev/null 2>&1; echo "{line}: $?"' for line in lines))


ALL = (
    # The scene stores the account "root", which a new cluster of XCE lacks.
    _probe("sacctmgr -P show assoc user= format=account,parentname", "before"),
    _probe("sacctmgr -P show account", "before"),
    _exit_codes(_UNLISTED),
    _exit_codes(
        (
            "scontrol update nodename= state=drain reason=x",
            "scontrol update nodename= state=resume",
            "scontrol update partitionname= state=up",
            "scontrol update reservationname= duration=5",
            "scontrol delete partitionname=",
            "scontrol delete reservationname=",
        )
    ),
    # XCE adds its explanation in parentheses.
    *(
        _probe(f"{_SBATCH} --test-only {job} --wrap true 2>&1 | tail -n 1 | sed 's/ (.*//'")
        for job in _REFUSED
    ),
    _probe(_UNEQUAL_TASKS % ("-N2 -n2 -w n[1-2]", False)),
    _probe(_UNEQUAL_TASKS % ("-N1 -n2 -w n1", True)),  # XCE may leave the mean empty
    _probe(_DENIED_QUEUE),
    _probe(_ODD_TEXT),
    _probe(_CRONTAB),
    _probe(_STATE_FILTERS),
    _probe(_STEP_OF_TASK),
    _probe("\n".join(f"scontrol show hostnames '{hosts}' | xargs" for hosts in _OVERLAPS)),
    _probe("scontrol show config | grep -o '^Preempt[MT][a-z]* '"),
)
