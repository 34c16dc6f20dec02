"""Requests to the cluster that are repeated through failovers and outages."""

from __future__ import annotations

import functools
import math
import os
import tempfile
import time
from collections.abc import Iterator, Sequence
from typing import Any

from xce._errors import Error, log
from xce._libxce import Context

START_S = 1.0
_ANY_CONTROLLER_S = 3.0
_ELECTION_S = 30.0
# Python handles Ctrl-C only between calls into libxce, so each attempt is short.
ATTEMPT_S = 5.0
_PAUSE_S = 0.2
_WARN_AFTER_S = 5.0
_IDS_PER_REQUEST = 500


def is_transient(error: Error) -> bool:
    return error.retriable or error.name == "E_XCE_OUTCOME_UNKNOWN"


@functools.lru_cache(maxsize=100)
def _warn_once(text: str) -> None:
    """An executor submits many jobs with the same settings."""
    log.warning("xce: %s", text)


def _log_warnings(answer: dict[str, Any]) -> None:
    """Reports doubtful settings and ended series."""
    for text, coded in zip(answer.get("notices") or [], answer.get("notice_codes") or []):
        if coded.get("reason_code") == "likely_mistake":
            _warn_once(text)


def connect() -> Connection:
    """Connects to the primary. Raises Error, within seconds if there is no cluster."""
    context = Context()
    connection = Connection(context)
    where = ", ".join(context.controllers)
    problem = (
        f"no XCE cluster answers at {where}. Start one with `xce up`, or set your cluster's "
        "controllers in XCE_MASTERS or ~/.config/xce/config.toml."
    )
    try:
        try:
            context.start(START_S)
        except Error:
            context.call("clusterstatus", {}, _ANY_CONTROLLER_S)
            problem = f"the XCE cluster at {where} has no primary; see `xce cluster status`."
            connection.call("queuelist", _ELECTION_S)
    except Error as error:
        context.close()
        if not error.retriable:
            raise
        if error.reason_code != "primary_not_found":  # which has only a count of attempts
            problem += f" Details: {error}"
        raise Error(
            problem,
            error.name,
            retriable=True,
            reason_code=error.reason_code,
            reason_arguments=error.reason_arguments,
            retry_class=error.retry_class,
        ) from None
    return connection


class Connection:
    """Thread-safe. Only for requests that are harmless to repeat: a submission needs a key."""

    def __init__(self, context: Context) -> None:
        self._context = context

    def close(self) -> None:
        self._context.close()

    def call(self, operation: str, patience_s: float = math.inf, /, **request: Any) -> Any:
        """Repeats a request until it is answered, refused, or `patience_s` has passed."""
        start = time.monotonic()
        warned = maybe_applied = False
        while True:
            deadline_s = min(ATTEMPT_S, patience_s) + request.get("wait_ms", 0) / 1000
            try:
                answer = self._context.call(operation, request, deadline_s)
                if operation in ("jobsub", "servicesub", "dryrun", "jobctrl"):
                    _log_warnings(answer)
                return answer
            except Error as error:
                maybe_applied = error.outcome_unknown = maybe_applied or error.outcome_unknown
                waited_s = time.monotonic() - start
                if not is_transient(error) or waited_s + _PAUSE_S >= patience_s:
                    raise
                if waited_s >= _WARN_AFTER_S and not warned:
                    log.warning("xce: still waiting for the cluster: %s", error)
                    warned = True
            time.sleep(_PAUSE_S)

    def submit_once(self, request: dict[str, Any], submit_key: str) -> int:
        """Returns the ID of the job that has this key, which is submitted if there is none."""
        try:
            return int(self.call("jobsub", **{**request, "submit_key": submit_key})["id"])
        except Error as error:
            # A restarted program may submit with another environment or other settings.
            if error.name != "E_XCE_DUP_JOB" or error.job_id is None:
                raise
            return error.job_id

    def kill(self, ids: Sequence[int], patience_s: float = math.inf, **more: Any) -> None:
        for part in _parts(ids):
            self.call("jobctrl", patience_s, ids=part, action="kill", **more)

    def rows(
        self, operation: str, patience_s: float = math.inf, /, **query: Any
    ) -> Iterator[dict[str, Any]]:
        """Yields the jobs on all pages of a `joblist` or `jobhist` query."""
        while True:
            page = self.call(operation, patience_s, **query)
            if until_ms := page.get("deleted_until_ms"):
                until = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(until_ms / 1000))
                _warn_once(f"the history has deleted jobs that ended up to {until}")
            yield from page["jobs"]
            if not page["next_after_id"]:
                return
            query["after_id"] = page["next_after_id"]

    def rows_of(
        self, ids: Sequence[int], patience_s: float = math.inf, **query: Any
    ) -> Iterator[dict[str, Any]]:
        """Yields one row for each of these jobs that exists and matches the query."""
        for part in _parts(ids):
            yield from self.rows("joblist", patience_s, ids=part, **query)

    def output(
        self, job_id: int, stream: str, patience_s: float, offset: int = 0, wait_ms: int = 0
    ) -> Iterator[bytes]:
        """Yields a job's output from its host, until there is none within `wait_ms`."""
        request = {"id": job_id, "stream": stream, "wait_ms": wait_ms}
        while True:
            # Not os.memfd_create, which conda's Python lacks.
            with tempfile.TemporaryFile(buffering=0) as file:
                piece = self.call(
                    "joboutput", patience_s, offset=offset, fd=file.fileno(), **request
                )
                data = os.pread(file.fileno(), piece["size"], 0)
            if data:
                offset += len(data)
                yield data
            if piece["eof"] or not data:
                return


def _parts(ids: Sequence[int]) -> Iterator[list[int]]:
    for start in range(0, len(ids), _IDS_PER_REQUEST):
        yield list(ids[start : start + _IDS_PER_REQUEST])
