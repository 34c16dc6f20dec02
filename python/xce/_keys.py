"""Decides which earlier job, if any, a call of a keyed executor gets.

Calls match if they have the same function, arguments and context: the settings that are a part of
what runs, such as the directory. Much of the environment differs from one run to the next, so the
context has only the variables that the call mentions by name, that the program passes as `env`, or
that it has set in `os.environ`.
"""

from __future__ import annotations

import collections
import contextlib
import hashlib
import json
import os
import re
import sys
import threading
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from xce import _fingerprint, _inputs, _settings
from xce._batch import Batch
from xce._candidates import Candidates
from xce._connection import Connection
from xce._errors import Error, log
from xce._workspace import Workspace

_CONTEXT = (
    *("work_dir", "stdin_path", "script", "args", "array", "sheet"),
    *("container_image", "container_mounts", "container_workdir", "container_env"),
    "container_entrypoint",
)
# Variables that describe a login session, a terminal, or the job in which the program runs.
_SESSION_VARIABLE = re.compile(
    r"_|PWD|OLDPWD|SHLVL|DISPLAY|WINDOWID?|STY|COLUMNS|LINES|COLORTERM|GPG_TTY|KRB5CCNAME|XAUTHORITY"
    r"|INVOCATION_ID|JOURNAL_STREAM|(SSH|TERM|TMUX|XDG_SESSION|DBUS|VSCODE|JPY|XCE|SLURM)\w*"
)
_NAME = re.compile(r"(\w+)\.(\d+)")
_PREFIX = "v2"  # the names of release 0.4 are a bare digest and a number
_MAX_NAMED_VARIABLES = 10
_NOT_SETTINGS = ("env", "umask", "resource_limits", *_inputs.DEPENDENCY_KINDS)

# Where a call's batches may be: their digest, and the `variables` of their manifests.
_Place = tuple[str, dict[str, str]]


class Keys:
    """Thread-safe. A batch's name is a digest and a number, which counts identical calls."""

    def __init__(self, workspace: Workspace, connection: Connection) -> None:
        self._workspace = workspace
        self._connection = connection
        self._first_env = _settings.environment()
        self._set_by_script = _set_by_script(self._first_env)
        self._lock = threading.Lock()
        self._warned = False
        self._highest: collections.Counter[str] = collections.Counter()
        self._stored: dict[str, list[str]] = collections.defaultdict(list)  # by digest
        self._candidates: dict[str, Candidates] = {}  # by digest
        self._old_jobs: dict[str, dict[str, Any] | None] = {}
        found = filter(None, map(_NAME.fullmatch, os.listdir(workspace.calls)))
        for number, digest in sorted((int(match[2]), match[1]) for match in found):
            self._highest[digest] = number
            self._stored[digest].append(f"{digest}.{number}")
        self._has_old = any(not digest.startswith(_PREFIX) for digest in self._stored)

    def claim(
        self, work: object, request: Mapping[str, Any], inputs: _inputs.Inputs
    ) -> tuple[str, dict[str, Any]]:
        """Returns the name of the batch, which may exist, and the notes for its manifest."""
        env = _as_dict(request["env"])
        code, found = _fingerprint.with_names(work, env.keys(), inputs.add)
        mentioned = found.mentioned.union(re.findall(r"\w+", " ".join(request.get("command", ()))))
        significant = self._significant(env, mentioned)
        context = {name: request[name] for name in _CONTEXT if name in request}
        digest = _digest(code, context, significant)
        places: list[_Place] = [(digest, {})]
        if code_0_5 := found.differs_from_0_5 and _fingerprint.of_release_0_5(work, inputs.add):
            places.insert(0, (_digest(code_0_5, context, significant), {}))
        # Releases 0.6 and 0.7 put the variables that the call does not mention into the manifest.
        # Its name covered them only if the name without them was taken under a submit key.
        named = {k: v for k, v in significant.items() if k in mentioned}
        digest_0_7 = _digest(code, context, named)
        if variables := {k: _hash(v, 8) for k, v in significant.items() if k not in mentioned}:
            places += [(digest, variables), (digest_0_7, variables)]
        settings = {k: v for k, v in request.items() if k not in _NOT_SETTINGS}
        notes: dict[str, Any] = {"settings": _hash(settings, 16), "env": _hashes(env)}
        old = _fingerprint.of_release_0_4(work) if self._has_old and not inputs.futures else None
        with self._lock:
            choose = self._only_name if "submit_key" in request else self._next_name
            name = choose(digest, places, notes)
            if old and not (self._workspace.calls / name).exists():
                former = digest_0_7 if variables else None
                self._adopt(old[:40], name, former, {**context, "env": significant}, notes)
        return name, notes

    def _next_name(self, digest: str, places: list[_Place], notes: dict[str, Any]) -> str:
        """Takes the batch of an identical call of an earlier run, or else names a new one."""
        for each, variables in places:
            if each not in self._stored:
                continue
            if each not in self._candidates:
                names = self._stored[each]
                self._candidates[each] = Candidates((n, self._manifest(n)) for n in names)
            if name := self._candidates[each].take(variables, notes["settings"]):
                self._compare(self._manifest(name).get("env"), notes["env"])
                return name
        self._highest[digest] += 1
        return f"{digest}.{self._highest[digest]}"

    def _only_name(self, digest: str, places: list[_Place], notes: dict[str, Any]) -> str:
        """Repeats under a submit key are one job."""
        for each, variables in places:
            manifest = self._manifest(f"{each}.0")
            if manifest and manifest.get("variables", {}) == variables:
                self._compare(manifest.get("env"), notes["env"])
                return f"{each}.0"
        # Batch 0 may belong to a call for which the program had set more variables.
        return f"{digest}.{1 if self._manifest(f'{digest}.0') else 0}"

    def _significant(self, env: dict[str, str], mentioned: set[str]) -> dict[str, str]:
        first = self._first_env
        from_scratch = any(not _is_session(name) for name in first.keys() - env.keys())
        return {
            name: value
            for name, value in env.items()
            if first.get(name) != value
            or name in self._set_by_script
            or ((from_scratch or name in mentioned) and not _is_session(name))
        }

    def _manifest(self, name: str) -> dict[str, Any]:
        batch = Batch.find(self._workspace, name)
        return batch.manifest if batch else {}

    def _compare(self, before: dict[str, str] | None, now: dict[str, str]) -> None:
        if before is not None and before != now and not self._warned:
            self._warned = True
            names = sorted({name for name, _ in before.items() ^ now.items()})
            more = len(names) - _MAX_NAMED_VARIABLES
            log.warning(
                "xce: reusing jobs that were submitted with other values of %s. If the results "
                "depend on these environment variables, pass them in `env` or use another key.",
                ", ".join(names[:_MAX_NAMED_VARIABLES]) + f" and {more} more" * (more > 0),
            )

    def _adopt(
        self, digest: str, name: str, former: str | None, context: dict[str, Any], notes: Any
    ) -> None:
        """Links `name` to a batch of release 0.4, whose own name ignored the context.

        A batch is linked only once, unless that was under the call's `former` digest.
        """
        calls = self._workspace.calls
        ranked: list[tuple[int, int, dict[str, str] | None]] = []  # differences, position, env
        candidates = self._stored.get(digest, [])
        for position, old in enumerate(candidates):
            mark = calls / old / "adopted"
            if mark.is_symlink() and mark.readlink().stem != former:
                continue
            job = self._old_job(old)
            if job is None or not job.get("env"):  # the cluster no longer knows all of it
                for_all_calls = context["env"].items() <= self._set_by_script.items()
                if for_all_calls and (job or context)["work_dir"] == context["work_dir"]:
                    ranked.append((0, position, None))
                continue
            env = _as_dict(job["env"])
            if job["work_dir"] == context["work_dir"] and context["env"].items() <= env.items():
                hashes = _hashes(env)
                ranked.append((len(hashes.items() ^ notes["env"].items()), position, hashes))
                if hashes == notes["env"]:
                    break
        if ranked:
            _, position, best = min(ranked, key=lambda entry: entry[:2])
            old = candidates.pop(position)
            self._compare(best, notes["env"])
            with contextlib.suppress(FileExistsError):  # another process does the same
                (calls / name).symlink_to(old)
                (calls / old / "adopted").unlink(missing_ok=True)
                (calls / old / "adopted").symlink_to(name)

    def _old_job(self, name: str) -> dict[str, Any] | None:
        if name not in self._old_jobs:
            batch, self._old_jobs[name] = Batch.find(self._workspace, name), None
            if batch and (job_id := batch.recorded_id()):
                try:
                    job = self._connection.call("jobinfo", id=job_id)
                    self._old_jobs[name] = {"work_dir": job["work_dir"], "env": job.get("env")}
                except Error as error:
                    if error.name != "E_XCE_NOENT":
                        raise
        return self._old_jobs[name]


def _set_by_script(env: Mapping[str, str]) -> dict[str, str]:
    """Returns the variables that have changed since the program's start, if the script names them.

    Libraries set variables too, and some of their values differ in every run.
    """
    at_start: set[bytes] = set()
    with contextlib.suppress(OSError):
        at_start.update(Path("/proc/self/environ").read_bytes().split(b"\0"))
    named: set[str] = set()
    frame = sys._current_frames().get(threading.main_thread().ident or 0)
    while frame is not None:
        if frame.f_globals.get("__name__") == "__main__":
            named.update(_fingerprint.strings(frame.f_code))
        frame = frame.f_back
    return {
        name: env[name]
        for name in named & env.keys()
        if f"{name}={env[name]}".encode() not in at_start and not _is_session(name)
    }


def _digest(code: str, context: Mapping[str, Any], env: Mapping[str, str]) -> str:
    return _PREFIX + _hash([code, {**context, "env": env}], 40)


def _is_session(name: str) -> bool:
    return _SESSION_VARIABLE.fullmatch(name) is not None


def _as_dict(env: Any) -> dict[str, str]:
    return dict(env) if isinstance(env, Mapping) else dict(entry.split("=", 1) for entry in env)


def _hashes(env: Mapping[str, str]) -> dict[str, str]:
    return {name: _hash(value, 8) for name, value in env.items() if not _is_session(name)}


def _hash(value: object, digits: int) -> str:
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).hexdigest()[:digits]
