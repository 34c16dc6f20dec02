"""What the tests in a site share: each case has an empty folder; a line tells how it ended, and the last one counts."""

import concurrent.futures
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "e2e/framework"))
from waiting import Waiter

# A command prints this whenever a call takes a second, as it may on a busy machine.
SLOW_CALL_NOTICE = re.compile(r"^\w+: no primary controller yet, still trying .*\n", re.MULTILINE)


class Failed(Exception):
    """Tells why."""


def sh(command, folder, env=None, limit_s=120, code=0):
    """Runs it by bash. Returns its output and errors; Failed: it has another exit code, or takes too long."""
    process = subprocess.Popen(
        ["bash", "-euo", "pipefail", "-c", command],
        cwd=folder,
        env=dict(os.environ, **(env or {})),
        text=True,
        errors="replace",
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        start_new_session=True,
    )
    try:
        said, _ = process.communicate(timeout=limit_s)
    except subprocess.TimeoutExpired:
        os.killpg(process.pid, signal.SIGKILL)
        said, _ = process.communicate()
        raise Failed(f"`{command.strip()}` did not end within {limit_s} s:\n{said[-3000:]}") from None
    if process.returncode != code:
        raise Failed(f"`{command.strip()}` exited with {process.returncode}, not {code}:\n{said[-3000:]}")
    return SLOW_CALL_NOTICE.sub("", said)


wait_for = Waiter(60, Failed)


def jobs_in(folder, options=""):
    """(id, state) of the jobs that were submitted there and that squeue shows; None: nobody can tell."""
    command = f"squeue --me --array --noheader --format='%A %T %Z' {options}"
    found = subprocess.run(command, shell=True, capture_output=True, text=True, check=False)
    if found.returncode != 0:
        return None
    rows = [line.split(maxsplit=2) for line in found.stdout.splitlines()]
    return [(job, state) for job, state, where in rows if where.strip() == str(folder)]


def run(cases, at_once=1):
    """Runs (name, function of the folder) in order, some at once. Returns the exit code."""
    # second_site.py sets these variables.
    left_out = os.environ.get("CASES_LEFT_OUT", "").split()
    chosen = os.environ.get("CASES_CHOSEN", "").split()
    cases = [case for case in cases if case[0] not in left_out and (case[0] in chosen or not chosen)]
    counts = {"ok": 0, "FAILED": 0}
    base = pathlib.Path(tempfile.mkdtemp(prefix="cases."))

    def one(case):
        name, function = case
        folder, how, why, begin = base / name, "ok", "", time.monotonic()
        folder.mkdir()
        try:
            function(folder)
        except (Failed, OSError, subprocess.SubprocessError) as reason:
            how, why = "FAILED", f": {reason}"
        for job, _ in jobs_in(folder) or []:
            subprocess.run(["scancel", job], check=False)
        return how, f"{how} {name} ({time.monotonic() - begin:.0f} s){why}"

    with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
        for how, line in pool.map(one, cases):
            counts[how] += 1
            print(line, flush=True)
    shutil.rmtree(base, ignore_errors=True)
    print(f"{counts['ok']} passed, {counts['FAILED']} failed", flush=True)
    return 1 if counts["FAILED"] else 0
