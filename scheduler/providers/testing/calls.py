"""Calls a built provider as the scheduler does."""

import contextlib
import itertools
import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from waiting import Waiter

PROGRAMS = Path("scheduler/providers").absolute()
# A user other than root cannot enter Bazel's folders.
COPIES = Path("/run/providers")
_serials = itertools.count(1)
wait_for = Waiter(90)


def free_port(kind=socket.SOCK_STREAM):
    with socket.socket(type=kind) as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def new_folder():
    """Returns an empty folder that every user can write to. It ends with the namespace."""
    folder = Path(tempfile.mkdtemp())
    folder.chmod(0o777)
    return folder


def write_script(path, body):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/bash\n{body}\n")
    path.chmod(0o755)
    return str(path)


def lines_of(path):
    return path.read_text().splitlines() if path.exists() else []


def command_lines():
    """Returns the command lines of all processes in the test's namespace."""
    lines = []
    for path in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            lines.append(path.read_text().replace("\0", " "))
    return lines


def copy_of(name):
    COPIES.mkdir(exist_ok=True)
    if not (COPIES / name).exists():
        shutil.copy(PROGRAMS / name, COPIES)
        (COPIES / name).chmod(0o755)
    return COPIES / name


class ProviderTest(unittest.TestCase):
    """Each case has a pool of its own. It sets `program` and `settings`."""

    user = None

    def setUp(self):
        self.folder = new_folder()
        self.prefix = f"xce-{next(_serials):016x}-"
        self.shape = {"cpus": 2, "memory_mb": 300, "gres": {}, "features": []}
        self.env = {}
        self.failures = 0

    def instance(self, host, job=0):
        key = f"{self.prefix}{next(_serials)}"
        credential = f"secret of {host}\nwith 'quotes', $(false), %s and {{braces}}\n"
        return {"key": key, "host": host, "id": "", "job": job, "credential": credential}

    def call(self, verb, instances=(), limit_s=60, **settings):
        """Returns the answer. Settings replace the case's, and None removes one."""
        if verb != "start":
            instances = [{n: v for n, v in i.items() if n != "credential"} for i in instances]
        request = {
            "pool": "batch",
            "key_prefix": self.prefix,
            "settings": {n: str(v) for n, v in (self.settings | settings).items() if v is not None},
            "shape": self.shape,
            "failures": self.failures,
            "deadline": time.time() + limit_s,
            "instances": instances,
        }
        process = subprocess.Popen(
            [self.program, verb],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            cwd="/",
            env=os.environ | self.env,
            user=self.user,
            group=self.user,
            start_new_session=True,
        )
        try:
            output, self.log = process.communicate(json.dumps(request), max(limit_s, 0) + 10)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
        self.assertEqual(process.returncode, 0, self.log)
        return json.loads(output)

    def states(self, verb, instances=(), **options):
        """Returns the state of each instance, or None if it is left out. Keeps `reports`."""
        answer = self.call(verb, instances, **options)
        self.assertIn("instances", answer)
        self.reports = answer["instances"]
        states = {report["key"]: report["state"] for report in self.reports}
        self.assertEqual(len(states), len(self.reports))
        return [states.get(instance["key"]) for instance in instances]

    def expect(self, verb, instances, *states, error="", **options):
        self.assertEqual(self.states(verb, instances, **options), list(states), self.reports)
        if error:
            self.assertIn(error, " ".join(report.get("error", "") for report in self.reports))

    def expect_refusal(self, error, **settings):
        self.expect("start", [self.instance("n1")], "failed", error=error, **settings)
