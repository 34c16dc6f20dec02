#!/usr/bin/env python3
"""One table of requests gives the same job or the same refusal through every front end."""

import dataclasses
import json
import shlex
import subprocess
import unittest
import urllib.error
import urllib.request
from pathlib import Path

import messages_test
import pages_test

SCRIPT = "#!/bin/sh\ntrue\n"
COMPARED = ("queue", "account", "qos", "cpus", "memory_mb", "time_limit_s", "gres", "licenses")


@dataclasses.dataclass
class Request:
    """One request in each language, and either fields of its job or words of its refusal."""

    xce: str
    slurm: str
    fields: dict
    slurm_fields: dict
    outcome: dict | str


def same(option, slurm_option, field, slurm_field, value, refusal=None):
    """A request of one text, which every language spells alike."""
    return Request(
        f"--{option} {value}",
        f"--{slurm_option}={value}",
        {field: value},
        {slurm_field: value},
        refusal or {field: value},
    )


def queue(name, refusal=None):
    return same("queue", "partition", "queue", "partition", name, refusal)


def cpus(count, outcome):
    return Request(
        f"--cpus {count}", f"-c {count}", {"cpus": count}, {"cpus_per_task": count}, outcome
    )


def memory(megabytes, outcome):
    return Request(
        f"--memory {megabytes}M",
        f"--mem={megabytes}M",
        {"memory_mb": megabytes},
        {"memory_per_node": megabytes},
        outcome,
    )


def minutes(count, outcome):
    return Request(
        f"--queue brief --time {count}m",
        f"-p brief -t {count}",
        {"queue": "brief", "time_limit_s": count * 60},
        {"partition": "brief", "time_limit": count},
        outcome,
    )


def licenses(name, count, outcome):
    return Request(
        f"--license {name}:{count}",
        f"-L {name}:{count}",
        {"licenses": {name: count}},
        {"licenses": f"{name}:{count}"},
        outcome,
    )


TABLE = [
    Request("", "", {}, {}, {"queue": "default", "cpus": 1}),
    queue("brief"),
    queue("nowhere", "nowhere"),
    queue("shut", "closed"),
    same("account", "account", "account", "account", "lab"),
    same("qos", "qos", "qos", "qos", "low"),
    same("qos", "qos", "qos", "qos", "noqos", "noqos"),
    same("reservation", "reservation", "reservation", "reservation", "nores", "nores"),
    cpus(1, {"cpus": 1}),
    cpus(4000, "4000"),
    memory(300, {"memory_mb": 300}),
    memory(900_000_000, "memory"),
    minutes(5, {"time_limit_s": 300}),
    minutes(90, "brief"),
    licenses("matlab", 2, {"licenses": {"matlab": 2}}),
    licenses("matlab", 3, "matlab"),
    licenses("nolicense", 1, "nolicense"),
    Request(
        "--gpus h10:1",
        "--gres=gpu:h10:1",
        {"gres": {"gpu:h10": 1}},
        {"tres_per_node": "gres/gpu:h10:1"},
        "h10",
    ),
    Request(
        "--afterok 424242",
        "-d afterok:424242",
        {"dependencies": [{"job_id": 424242, "kind": "afterok"}]},
        {"dependency": "afterok:424242"},
        "424242",
    ),
    Request(
        "--not-hosts nohost",
        "-x nohost",
        {"refused_hosts": "nohost"},
        {"excluded_nodes": ["nohost"]},
        "nohost",
    ),
]


class Refused(Exception):
    pass


class OneWayTest(messages_test.ShellTest):
    """Each through_* method submits a held job and returns its ID, or raises Refused."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        pages_test.install(cls.home, messages_test.BUILT)

    def output(self, command):
        done = subprocess.run(
            ["bash", "-c", command], cwd=self.home, env=self.env, capture_output=True, text=True
        )
        if done.returncode != 0:
            raise Refused(done.stdout + done.stderr)
        return done.stdout.strip()

    def post(self, path, body):
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        url = f"http://{self.env['API']}{path}"
        request = urllib.request.Request(url, json.dumps(body).encode(), headers)
        try:
            with urllib.request.urlopen(request) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            raise Refused(error.read().decode()) from None

    def through_xce(self, request):
        return self.output(f"xce submit --quiet --hold {request.xce} -- true")

    def through_sbatch(self, request):
        return self.output(f"sbatch --parsable -H {request.slurm} --wrap true")

    def through_srun(self, request):
        return self.output(
            f"srun -H -J by-srun {request.slurm} true > said 2>&1 &\n"
            "until squeue -h -n by-srun -o %i | grep .; do\n"
            "  kill -0 $! 2> /dev/null || { cat said; exit 1; }\n"
            "done"
        )

    def through_rest(self, request):
        return self.post("/api/v1/jobs", {"script": SCRIPT, "hold": True, **request.fields})["id"]

    def through_slurms_rest(self, request):
        job = {"script": SCRIPT, "hold": True, "environment": ["A=b"], **request.slurm_fields}
        job["current_working_directory"] = str(self.home)
        return self.post("/slurm/v0.0.42/job/submit", {"job": job})["job_id"]

    def through_the_form(self, line):
        script = f"#!/bin/sh\n{line}\ntrue\n"
        fields = self.post("/api/v1/submissions/parse", {"script": script})["fields"]
        return self.post("/api/v1/jobs?directives=applied", fields)["id"]

    def through_the_form_with_xce_lines(self, request):
        return self.through_the_form(f"#XCE --hold {request.xce}")

    def through_the_form_with_sbatch_lines(self, request):
        return self.through_the_form(f"#SBATCH -H {request.slurm}")

    def through_python(self, request):
        program = f"import xce; print(xce.Client().submit(['true'], hold=True, **{request.fields}))"
        return self.output(f"python3 -c {shlex.quote(program)}")

    def through_c(self, request):
        fields = {"hold": True, **request.fields}
        words = [word for name, value in fields.items() for word in (name, json.dumps(value))]
        return self.output(shlex.join(["./submit_fields", *words]))

    def job_of(self, front_end, request):
        job = json.loads(self.output(f"xce job {getattr(self, front_end)(request)} --json"))
        self.output(f"xce kill {job['id']}")
        return {name: job[name] for name in COMPARED}

    def test_every_front_end_gives_the_same_job_or_refusal(self):
        source = Path(__file__).with_name("submit_fields.c").absolute()
        self.sh(f"cc {source} -o submit_fields $(pkg-config --cflags --libs xce)")
        self.sh(
            "xce queue add brief --max-time 1h; xce queue add shut; xce queue close shut\n"
            "xce license add matlab --total 2; xce qos add low --for-everyone yes\n"
            "xce account add lab; xce account add lab --user $(id -un)"
        )
        self.token = self.output("xce login --hours 1")
        front_ends = [name for name in dir(self) if name.startswith("through_")]
        front_ends.remove("through_the_form")
        self.assertEqual(len(front_ends), 9)
        for request in TABLE:
            refused = isinstance(request.outcome, str)
            expected = None if refused else self.job_of("through_xce", request) | request.outcome
            for front_end in front_ends:
                with self.subTest(front_end, request=request.xce):
                    if refused:
                        with self.assertRaisesRegex(Refused, request.outcome):
                            self.job_of(front_end, request)
                    else:
                        self.assertEqual(self.job_of(front_end, request), expected)


if __name__ == "__main__":
    unittest.main()
