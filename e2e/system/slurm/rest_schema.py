#!/usr/bin/env python3
"""Validates XCE's REST answers and --json against the schemas that the real slurmrestd generates.

It runs in a site. Unlike OpenAPI, it requires an object to have exactly the keys of its schema.
It also asks for every list in the descriptions, with all its parameters.
"""

import json
import os
import pathlib
import pwd
import re
import subprocess
import sys
import tempfile
import urllib.parse
from collections.abc import Iterator
from typing import Any

import cases
from checks import await_state, submit
from rest_server import ask, job, serving

HERE = pathlib.Path(__file__).absolute().parent
CACHE = pathlib.Path(pwd.getpwuid(os.getuid()).pw_dir) / ".cache"
RELEASES = {40: "24.11", 41: "24.11", 42: "26.05", 43: "26.05", 44: "26.05", 45: "26.05"}
# slurmrestd refuses to run as root, and the unpacked release has no users.
GENERATE = """
mount -t tmpfs tmpfs "$0/etc"
mount --rbind /dev "$0/dev"
mount --rbind /proc "$0/proc"
echo daemon:x:1:1::/:/bin/sh >"$0/etc/passwd"
echo daemon:x:1: >"$0/etc/group"
SLURM_CONF=/dev/null exec chroot --userspec=1:1 "$0" /usr/sbin/slurmrestd -f /dev/null \\
  --generate-openapi-spec -s slurmctld,slurmdbd -d "$1"
"""
# Slurm's schema for jobs/state is that of jobs, which its own answers do not follow either.
LISTS = {
    "slurm": "ping diag licenses jobs nodes partitions reservations",
    "slurmdb": "jobs accounts associations qos users clusters tres",
}
# The operations that XCE lacks. Any other GET in Slurm's descriptions must be served.
NOT_SERVED = re.compile(
    r"/slurm/[^/]+/(conf|job/.*/requeue|reconfigure|resources/.*)"
    r"|/slurmdb/[^/]+/(association|cluster/.*|conf|config|diag|instances?|wckeys?(/.*)?)"
)
# Parameters that only add to an answer may be ignored with a warning, but filters may not.
ONLY_ADDS = re.compile(
    r"format|usage_(start|end)|with_\w+|without_(defaults|parent_info)|Include .*"
    r"|Exclude parent id/name|DELETED|WithCoordinators"
)
COMMANDS = {
    "squeue": "slurm/jobs",
    "sacct": "slurmdb/jobs",
    "sshare -a": "slurm/shares",
    "sacctmgr show user withassoc": "slurmdb/users",
    "sacctmgr show cluster": "slurmdb/clusters",
    "sacctmgr show tres": "slurmdb/tres",
}
TYPES: dict[str, tuple[type, ...]] = {
    "object": (dict,),
    "array": (list,),
    "string": (str,),
    "boolean": (bool,),
    "integer": (int,),
    "number": (int, float),
}


def generate(version: int) -> Any:
    release = RELEASES[version]
    variables = os.environ | {"XDG_CACHE_HOME": str(CACHE)}
    subprocess.run([HERE / "diff/fetch_slurm.sh", release], env=variables, check=True)
    command = ["unshare", "--mount", "--net", "sh", "-ec", GENERATE]
    arguments = [str(CACHE / f"xce/slurm-{release}"), f"v0.0.{version}"]
    return json.loads(subprocess.check_output(command + arguments, timeout=60))


def faults(spec: Any, schema: Any, value: Any, place: str) -> Iterator[str]:
    while "$ref" in schema:
        schema = spec["components"]["schemas"][schema["$ref"].rpartition("/")[2]]
    if "type" not in schema or (place.endswith("/job_resources") and not value):
        return  # a pending job has no resources, in Slurm too
    if place.endswith("/reservations[]/watts") and value == {}:
        return  # Slurm's own answer, which its schema allows
    if type(value) not in TYPES[schema["type"]]:
        yield f"{place}: {value!r} is not of type {schema['type']}"
    elif value not in schema.get("enum", [value]):
        yield f"{place}: {value!r} is not allowed"
    elif isinstance(value, list):
        for item in value:
            yield from faults(spec, schema["items"], item, place + "[]")
    elif keys := schema.get("properties"):
        for key in sorted(keys.keys() ^ value.keys()):
            yield f"{place}/{key}: {'missing' if key in keys else 'not in the schema'}"
        for key in keys.keys() & value.keys():
            yield from faults(spec, keys[key], value[key], f"{place}/{key}")


def answers(version: int, folder: pathlib.Path) -> Iterator[tuple[str, str, Any]]:
    """Yields the method, the operation without its version, and XCE's document."""
    name = f"v0.0.{version}"
    for service, lists in LISTS.items():
        for path in lists.split():
            yield "get", f"{service}/{path}", ask("GET", f"/{service}/{name}/{path}")[1]
    for command, operation in COMMANDS.items():
        yield "get", operation, json.loads(cases.sh(f"{command} --json={name}", folder))
    made = ask("POST", f"/slurm/{name}/job/submit", {"job": job(folder, "true", hold=True)})[1]
    yield "post", "slurm/job/submit", made
    changed = ask("POST", f"/slurm/{name}/job/{made['job_id']}", {"comment": "a"})[1]
    yield "post", "slurm/job/{job_id}", changed
    changed = ask("POST", f"/slurm/{name}/node/n3", {"reason": "fan"})[1]
    yield "post", "slurm/node/{node_name}", changed
    yield "delete", "slurm/jobs", ask("DELETE", f"/slurm/{name}/jobs", {"jobs": ["999999"]})[1]
    for method, number in (("delete", made["job_id"]), ("delete", 999999), ("get", 999999)):
        document = ask(method.upper(), f"/slurm/{name}/job/{number}")[1]
        yield method, "slurm/job/{job_id}", document


def omissions(version: int, paths: dict[str, Any]) -> Iterator[str]:
    """Yields the operations and filters of Slurm's description that XCE does not know."""
    served = {path.rstrip("/") for path in ask("GET", "/openapi")[1]["paths"]}
    for path, item in paths.items():
        if "get" not in item or f"/v0.0.{version}/" not in path or NOT_SERVED.fullmatch(path):
            continue
        if path not in served:
            yield f"get {path}: not served"
            continue
        names = [one["name"] for one in item["get"].get("parameters", ()) if one["in"] == "query"]
        query = urllib.parse.urlencode({n: "false" for n in names if not ONLY_ADDS.fullmatch(n)})
        for warning in ask("GET", re.sub("{.*}", "1", path) + "?" + query)[1]["warnings"]:
            if warning["source"].startswith("#/"):
                yield f"get {path}: {warning['description']}"


def furnish(folder: pathlib.Path) -> None:
    """Makes one of everything that the documents list."""
    cases.sh(
        "sacctmgr -i add qos high priority=5 maxwall=60 maxjobspu=3 grptres=cpu=10; "
        "sacctmgr -i modify account lab set maxjobs=50 grptresmins=cpu=100000; "
        "scontrol create reservation user=root starttime=now+1day duration=60 nodes=n2; "
        "scontrol update node=n3 state=drain reason=fan; xce license add matlab --total 4",
        folder,
    )
    await_state(folder, submit(folder, "--wrap 'srun true; exit 3'"), "FAILED")
    await_state(
        folder, submit(folder, "-N2 -w n4 --mail-type=END --wrap 'srun sleep 600'"), "RUNNING"
    )
    await_state(folder, submit(folder, "--gres=gpu:1 -L matlab --wrap 'sleep 600'"), "RUNNING")
    submit(folder, "-H -a 1-5%2 --exclusive --wrap true")


def main() -> int:
    found = set()
    with serving("apiserver/xce_apiserver"), tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        furnish(folder)
        for version in RELEASES:
            spec = generate(version)
            paths = {path.rstrip("/"): item for path, item in spec["paths"].items()}
            found.update(omissions(version, paths))
            for method, operation, document in answers(version, folder):
                path = "/" + operation.replace("/", f"/v0.0.{version}/", 1)
                response = paths[path][method]["responses"]["200"]
                schema = response["content"]["application/json"]["schema"]
                found.update(faults(spec, schema, document, f"{method} {path} "))
        cases.sh("scancel --me", folder)
    print(*sorted(found), f"{len(found)} differences from Slurm's schemas", sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
