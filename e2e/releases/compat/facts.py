"""Reduces a command's result to facts: short strings that a program may rely on. Pure.

A release is compatible with an older one if its facts include the older release's facts, so it
may add keys, flags and routes but not remove or change any.
"""

import json
import re
from collections.abc import Iterator
from typing import Any

# Keys whose values are the same in every run of commands.txt.
STABLE_KEYS = frozenset(
    """account action active array array_id array_index array_limit changed code comment count cpus
    default drained drain_reason exclusive existing exit_code exit_signal failed id job job_id kind
    max_running max_time_s memory_mb missing name nodes open preemptible priority queue
    requeue retryable state status step_of task_count tasks time_limit_s total truncated
    warn_before_s warn_signal HELD COMPLETED FAILED KILLED""".split()
)
# Objects whose values depend on the machine, whatever their keys.
MACHINE_OBJECTS = frozenset(["enforces"])
# Keys that are null in some runs, depending on timing.
SOMETIMES_NULL_KEYS = frozenset(["estimated_start_time", "last_contact_ms"])
# Every cluster has another ID, and every worker another tag.
_CLUSTER_ID = re.compile(r"XCE_CLUSTER_ID=\d+")
_WORKER_TAG = re.compile(r"XCE_WORKER_TAG=[0-9a-f]+")
_JOB_ID = re.compile(r'\.(id|job|job_id|array_id|step_of)="?\d')

# One observation, described from the weakest fact (it exists) to the strongest (its value).
Observation = tuple[str, ...]

_TYPE_NAMES = {bool: "boolean", int: "number", float: "number", str: "string", list: "list"}


def _observe_json(value: Any, path: str = "", key: str = "") -> Iterator[Observation]:
    if isinstance(value, dict):
        yield (path, f"{path}:object")
        for name, member in value.items():
            yield from _observe_json(
                member, f"{path}.{name}", "" if key in MACHINE_OBJECTS else name
            )
    elif key in SOMETIMES_NULL_KEYS:
        yield (path,)
    elif value is None:
        yield (path, f"{path}=null") if key in STABLE_KEYS else (path,)
    elif isinstance(value, list):
        yield (path, f"{path}:list")
        for item in value:
            yield from _observe_json(item, f"{path}[]", key)
    else:
        typed = (path, f"{path}:{_TYPE_NAMES[type(value)]}")
        yield (*typed, f"{path}={json.dumps(value)}") if key in STABLE_KEYS else typed


def _properties(document: Any, schema: Any, path: str) -> Iterator[str]:
    """The paths of all properties of an OpenAPI schema."""
    if "$ref" in schema:
        schema = document["components"]["schemas"][schema["$ref"].rsplit("/", 1)[1]]
    for name, member in schema.get("properties", {}).items():
        yield f"{path}.{name}"
        yield from _properties(document, member, f"{path}.{name}")
    if "items" in schema:
        yield from _properties(document, schema["items"], f"{path}[]")
    for part in [*schema.get("allOf", []), *schema.get("oneOf", []), *schema.get("anyOf", [])]:
        yield from _properties(document, part, path)


def _openapi_facts(document: Any) -> Iterator[str]:
    """Every route with its parameters, and the keys of its request and its successful responses."""
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            route = f"{method.upper()} {path.removeprefix('/api/v1')}"
            yield route
            for parameter in operation.get("parameters", []):
                yield f"{route} {parameter['in']} {parameter['name']}"
            bodies = {"request": operation.get("requestBody", {}), **operation["responses"]}
            for name, body in bodies.items():
                if name == "request" or name.startswith("2"):
                    schema = body.get("content", {}).get("application/json", {}).get("schema", {})
                    yield from _properties(document, schema, f"{route} {name} ")


def _flags(help_text: str) -> Iterator[str]:
    """The flags that a help text defines; those that it only mentions are left out."""
    options = help_text.split("\nExample")[0]
    for names in re.findall(r"^ {1,8}(-\S+(?:, ?-\S+)*)", options, re.MULTILINE):
        yield from re.findall(r"(?<![\w-])--?[A-Za-z][\w-]*", names)


def observe(line: str, exit_code: int, stdout: str, stderr: str) -> Iterator[Observation]:
    """Everything that a program may rely on in the result of a command line."""
    yield (f"exit {exit_code}",)
    yield from ((said,) for said in stderr.splitlines() if said.startswith("HTTP "))
    if line.endswith("--help"):
        yield from ((flag,) for flag in _flags(stdout + stderr))
    elif line.endswith("/openapi.json"):
        yield from ((fact,) for fact in _openapi_facts(json.loads(stdout)))
    elif stdout.startswith("{"):
        for value in stdout.splitlines():
            yield from _observe_json(json.loads(value))
    else:
        text = _CLUSTER_ID.sub("XCE_CLUSTER_ID=NUMBER", stdout)
        text = _WORKER_TAG.sub("XCE_WORKER_TAG=HEX", text)
        yield from ((f"prints {said}",) for said in text.splitlines())


def without_id(observation: Observation) -> Observation:
    """Drops the value of a job ID, and keeps its key and type."""
    return tuple(fact for fact in observation if not _JOB_ID.search(fact))


def strongest(observations: list[Observation]) -> list[str]:
    """The facts to record."""
    return sorted({observation[-1] for observation in observations})


def missing(recorded: list[str], observations: list[Observation]) -> list[str]:
    """The recorded facts that no longer hold."""
    facts = {fact for observation in observations for fact in observation}
    return [fact for fact in recorded if fact not in facts]
