"""Programs that send REST requests with each parameter in the URL, in JSON and in a form. No I/O.

Each prints only what must be equal in Slurm and XCE.
"""

from query import WHEN, Column, Query

_CLIENT = """
import json, os, pathlib, subprocess, time, urllib.error, urllib.parse, urllib.request
WAYS = ("url", "json", "form")
def sh(line): return subprocess.check_output(line, shell=True, text=True).strip()
TOKEN = sh("scontrol token").partition("=")[2]
def ask(method, path, way="url", **given):
    headers, body = {"X-SLURM-USER-TOKEN": TOKEN}, None
    form = urllib.parse.urlencode(given, doseq=True)
    if way == "json": headers["Content-Type"], body = "application/json", json.dumps(given).encode()
    elif way == "form": body = form.encode() or None
    elif form: path += "?" + form
    url = os.environ["SLURMRESTD_URL"] + path
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try: answer = direct.open(urllib.request.Request(url, body, headers, method=method))
    except urllib.error.HTTPError as error: answer = error
    text = answer.read()
    return answer.status, json.loads(text) if text.startswith(b"{") else {}
def until(ready):
    end = time.monotonic() + 15
    while not ready() and time.monotonic() < end: time.sleep(0.1)
"""
_FILTERS = """
for path, given in (
    ("slurmdb/jobs", {"users": "daemon"}),
    ("slurmdb/jobs", {"job_name": ["wide", "done"]}),
    ("slurmdb/jobs", {"account": "optics", "skip_steps": True}),
    ("slurmdb/jobs", {"partition": "short", "state": "RUNNING"}),
    ("slurmdb/jobs", {"step": "4"}),
    ("slurmdb/associations", {"user": "daemon", "account": "optics"}),
):
    for way in WAYS:
        status, got = ask("GET", "/" + path.replace("/", f"/v0.0.{V}/"), way, **given)
        items = got.get(path.partition("/")[2], [])
        names = {(one.get("name") or one["account"], bool(one.get("steps"))) for one in items}
        print(path, given, way, status, sorted(names))
print("both", ask("GET", f"/slurmdb/v0.0.{V}/jobs?users=root", "json", job_name="wide")[0])
"""
# A script, its child and its step each note SIGUSR1, and end with SIGUSR2. With "set" as COLLECT,
# the result is who gets the signal, and with "list" also how often.
_SIGNALS = """
pathlib.Path("note.sh").write_text('''#!/bin/bash
trap "echo $1 >>got.$SLURM_JOB_ID" USR1
trap "wait; exit" USR2
if [ $1 = script ]; then srun bash note.sh step & bash note.sh child & fi
echo >>ready.$SLURM_JOB_ID
mkfifo idle.$$
while :; do read -t 1 <>idle.$$; done
''')
def lines(name): return pathlib.Path(name).read_text().splitlines() if os.path.exists(name) else []
def state(job): return sh(f"squeue -h -t all -j {job} -o %T")
FLAGS = ("", "BATCH_JOB", "FULL_JOB", "ARRAY_TASK", "HURRY", "NO_SIBLING_JOBS", "VERBOSE",
         "BATCH_JOB FULL_JOB", "FULL_JOB BATCH_JOB", "HURRY FULL_JOB")
jobs = [sh("sbatch --parsable --mem=100 -o /dev/null note.sh script") for _ in FLAGS]
until(lambda: all(len(lines(f"ready.{job}")) == 3 for job in jobs))
until(lambda: all(state(job) == "RUNNING" for job in jobs))
answers = [
    ask("DELETE", f"/slurm/v0.0.{V}/job/{job}", WAYS[(V + i) % 3], signal="USR1", flags=f.split())
    for i, (job, f) in enumerate(zip(jobs, FLAGS))
]
until(lambda: all(lines(f"got.{job}") for job in jobs))
subprocess.run(["scancel", "--full", "--signal=USR2", *jobs], capture_output=True)
until(lambda: all(state(job) not in ("RUNNING", "COMPLETING") for job in jobs))
for job, flags, (status, got) in zip(jobs, FLAGS, answers):
    codes = [one["error"]["code"] for one in got.get("status", [])]
    print(flags, status, codes, sorted(COLLECT(lines(f"got.{job}"))), state(job))
"""
_FAILURES = """
ended, held = (sh("sbatch --parsable -H --wrap true") for _ in range(2))
sh(f"scancel {ended}")
for name, job, given in (
    ("ended", ended, {}),
    ("ended", ended, {"signal": "USR1"}),
    ("unknown", 999999, {}),
    ("held", held, {"signal": "USR1"}),
    ("held", held, {"signal": "USR1", "flags": ["BATCH_JOB"]}),
):
    status, got = ask("DELETE", f"/slurm/v0.0.{V}/job/{job}", **given)
    codes = [one["error"]["code"] for one in got.get("status", [])]
    print(name, given, status, len(got["errors"]), codes)
print(sh(f"squeue -h -j {held} -o %T; scancel {held}"))
"""
_DESCRIPTIONS = """
for path in ("/openapi", "/openapi/", "/openapi/v3", "/openapi/v3/"):
    status, got = ask("GET", path)
    print(path, status, f"/slurm/v0.0.{V}/job/submit" in got.get("paths", ()))
print([one["name"] for one in ask("GET", f"/slurmdb/v0.0.{V}/clusters")[1].get("clusters", ())])
resources = ask("GET", f"/slurmdb/v0.0.{V}/tres")[1].get("TRES", ())
print([(one["type"], one["id"]) for one in resources if one["type"] in ("cpu", "mem", "node")])
"""


def _probe(program: str, version: int, changes_jobs: bool) -> Query:
    words = ("python3", "-c", f"V = {version}{_CLIENT}{program}")
    return Query(words, ((WHEN, "after"),) * changes_jobs, columns=(Column("line"),))


ALL = (
    *(_probe(program, v, False) for program in (_FILTERS, _DESCRIPTIONS) for v in (40, 41, 42)),
    *(_probe(_FAILURES, v, True) for v in (40, 41, 42)),
    *(_probe("COLLECT = set" + _SIGNALS, v, True) for v in (40, 41, 42)),
    _probe("COLLECT = list" + _SIGNALS, 42, True),
)
