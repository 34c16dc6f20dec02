"""A typed client for any of the cluster's jobs."""

from __future__ import annotations

import codecs
import dataclasses
import datetime
import itertools
import math
import queue
import time
import uuid
import weakref
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any, Literal

from xce import _arrays, _requeue
from xce._connection import Connection, connect, is_transient
from xce._errors import Error
from xce._job_info import ENDED, RUNNING, JobInfo, State, job_info
from xce._outlook import Outlook, outlook
from xce._service import Service, service
from xce._watcher import Watcher

if TYPE_CHECKING:
    from xce import _settings

_OUTPUT_WAIT_MS = 2000
_MAX_LINE_CHARS = 1 << 20
_MIN_PATIENCE_S = 1.0


class Client:
    """Submits, lists, inspects, waits for and cancels jobs, and reads their output. Thread-safe.

    A request that the cluster has not answered in `timeout` seconds raises Error. `wait`,
    `wait_all` and `follow` keep waiting through outages instead.

    An array's ID means the whole array, and with `whole_array=False` only its first task. With
    `whole_array=True` the ID of any task means its whole array.
    """

    def __init__(self, timeout: float = 30) -> None:
        self._timeout_s = timeout
        self._connection = connect()
        self._watcher = Watcher()
        self._finalizer = weakref.finalize(self, _close, self._connection, self._watcher)
        self._finalizer.atexit = False  # other exit handlers may still use the client

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def close(self) -> None:
        """Disconnects. Jobs keep running."""
        self._finalizer()

    def submit(self, command: _settings.Command, **settings: Any) -> int:
        """Submits a command with the settings of an Executor. Returns its job or array ID."""
        request = _submission(command, settings)
        request.setdefault("submit_key", uuid.uuid4().hex)
        return int(self._connection.call("jobsub", self._timeout_s, **request)["id"])

    def dry_run(self, command: _settings.Command, **settings: Any) -> Outlook:
        """Returns when the job would start, and what would be in its way. Submits nothing."""
        request = _submission(command, settings)
        return outlook(self._connection.call("dryrun", self._timeout_s, **request))

    def why(self, job_id: int) -> Outlook:
        """Returns why a job or one task of an array waits, and what would start it sooner."""
        return outlook(self._connection.call("why", self._timeout_s, id=job_id))

    def jobs(
        self,
        *states: State | Literal["active", "ended"],
        user: str | None = None,
        queue: str | None = None,
        host: str | None = None,
        name: str | None = None,
        name_contains: str | None = None,
        account: str | None = None,
        submitted_since: datetime.date | None = None,
        submitted_until: datetime.date | None = None,
        array_id: int | None = None,
        tags: Mapping[str, str | None] | None = None,
        history: bool = False,
        limit: int | None = None,
    ) -> list[JobInfo]:
        """Lists the active and recently finished jobs that match, by ID.

        With `history`, lists all finished jobs instead, newest first. `name_contains` ignores
        case. A date means its first moment, and a time without a zone is local. A job that was
        submitted exactly at `submitted_until` does not match. A tag's value None matches any.
        """
        filters = {
            **{"user": user, "queue": queue, "host": host, "name": name, "array_id": array_id},
            "name_contains": name_contains,
            "account": account,
            "tags": _requeue.tag_filter(tags) if tags else None,
            "submitted_since_time": _timestamp(submitted_since),
            "submitted_until_time": _timestamp(submitted_until),
        }
        query = {key: value for key, value in filters.items() if value is not None}
        operation = "jobhist" if history else "joblist"
        rows = self._connection.rows(
            operation, self._timeout_s, states=states, descending=history, **query
        )
        return [job_info(row) for row in itertools.islice(rows, limit)]

    def job(self, job_id: int, *, whole_array: bool | None = None) -> JobInfo:
        """Returns a job, including its script and environment. Raises Error if there is none.

        For an array, returns an unfinished task, or else an unsuccessful one, or else the first.
        """
        job = self._job(job_id, self._timeout_s)
        if array_id := _array_meant(job_id, job, whole_array):
            return self._job(self._deciding_task(array_id, self._timeout_s).id, self._timeout_s)
        return job

    def wait(
        self, job_id: int, timeout: float | None = None, *, whole_array: bool | None = None
    ) -> JobInfo:
        """Waits until a job or array has ended. Raises TimeoutError after `timeout` seconds.

        For an array, returns an unsuccessful task, or the first task if all have completed.
        """
        return self.wait_all([job_id], timeout, whole_array=whole_array)[0]

    def wait_all(
        self,
        job_ids: Iterable[int],
        timeout: float | None = None,
        *,
        whole_array: bool | None = None,
    ) -> list[JobInfo]:
        """Waits until all of these jobs or arrays have ended, and returns them in that order."""
        end = math.inf if timeout is None else time.monotonic() + timeout
        ids = _checked_ids(job_ids)
        firsts = self._first_tasks(ids, end)
        jobs = self._wait_until([firsts.get(each, each) for each in ids], _has_ended, timeout, end)
        for i, (job_id, job) in enumerate(zip(ids, jobs)):
            if array_id := _array_meant(job_id, job, whole_array):
                try:
                    jobs[i] = self._wait_for_array(array_id, end)
                except (TimeoutError, Error) as error:
                    if isinstance(error, Error) and not is_transient(error):
                        raise
                    raise TimeoutError(
                        f"array {array_id} has not ended after {timeout} s"
                    ) from None
        return jobs

    def cancel(self, *job_ids: int, whole_array: bool | None = None) -> None:
        """Kills jobs or arrays. Does not wait for them to end."""
        arrays = set(job_ids if whole_array else ())
        if whole_array is None:
            rows = self._connection.rows_of(job_ids, self._timeout_s)
            arrays = {row["array_id"] for row in rows} & set(job_ids)
        self._connection.kill(sorted(arrays), self._timeout_s, whole_array=True)
        self._connection.kill([each for each in job_ids if each not in arrays], self._timeout_s)

    def requeue(
        self,
        *job_ids: int,
        tags: Mapping[str, str | None] | None = None,
        failed: bool = False,
        downstream: bool = True,
        args: _settings.Command | None = None,
        env: Mapping[str, str] | None = None,
        **resources: Any,
    ) -> int:
        """Runs jobs, arrays or the caller's jobs with these tags again, as `xce requeue` does.

        Returns the number of requeued jobs, including the downstream ones.
        """
        from xce import _settings  # this loads the executor, which queries do not need

        rows = self._connection.rows_of(job_ids, self._timeout_s)
        arrays = {row["array_id"] for row in rows} & set(job_ids)
        request = {
            "action": "requeue",
            "ids": [each for each in job_ids if each not in arrays],
            "arrays": sorted(arrays),
            "tags": _requeue.tag_filter(tags or {}),
            "states": [state for state in ENDED if failed and state != "COMPLETED"],
            "downstream": downstream,
            "env": dict(env or {}),
            "archived_env": _settings.environment(),
        }
        if not job_ids:
            request["user"] = self._connection.call("access", self._timeout_s)["user"]
        if args is not None:
            request["args"] = _settings.command_words(args)
        if resources:
            request["changes"] = _settings.merge({}, resources)
        return _requeue.requeue(self._connection, self._timeout_s, request)

    def output(
        self,
        job_id: int,
        stream: Literal["stdout", "stderr"] = "stdout",
        *,
        whole_array: bool | None = None,
    ) -> str:
        """Returns what a job, or each task in turn, has printed. Invalid UTF-8 is replaced."""
        data = b"".join(
            piece
            for job in self._jobs_meant(job_id, whole_array, self._timeout_s)
            if _has_output(job)
            for piece in self._connection.output(job.id, stream, self._timeout_s)
        )
        return data.decode(errors="replace")

    def follow(
        self,
        job_id: int,
        stream: Literal["stdout", "stderr"] = "stdout",
        *,
        whole_array: bool | None = None,
    ) -> Iterator[str]:
        """Yields a job's output line by line, with the line endings, until the job has ended.

        The tasks of an array are followed one after the other.
        """
        for job in self._jobs_meant(job_id, whole_array, math.inf):
            for task_id in range(job.id, job.id + job.tasks):
                yield from _lines(self._follow(task_id, stream))

    def serve(
        self,
        name: str,
        command: _settings.Command,
        *,
        replicas: int | None = None,
        ready: str = "",
        allow: Iterable[str] = (),
        **settings: Any,
    ) -> Service:
        """Creates or updates a service, as `xce serve` does. Does not wait until it is ready."""
        if isinstance(allow, str):
            raise TypeError(f"allow takes a list of users, not {allow!r}")
        request = _submission(command, {**settings, "name": name})
        request.update(replicas=replicas, ready_path=ready, allowed_users=list(allow))
        self._connection.call("servicesub", self._timeout_s, **request)
        return self.service(name)

    def services(self) -> list[Service]:
        """Lists the services that the caller may call or change."""
        answer = self._connection.call("servicelist", self._timeout_s)
        return [service(each) for each in answer["services"]]

    def service(self, name: str, user: str | None = None) -> Service:
        """Returns a service of this user, or of the caller. Raises Error if there is none."""
        user = user or self._connection.call("access", self._timeout_s)["user"]
        for each in self.services():
            if (each.user, each.name) == (user, name):
                return each
        raise Error(f"user {user} has no service {name} that you may see", "E_XCE_NOENT")

    def scale_service(self, name: str, replicas: int) -> None:
        """Sets the number of replicas of one of the caller's services."""
        self._connection.call(
            "servicectrl", self._timeout_s, action="scale", name=name, replicas=replicas
        )

    def stop_service(self, name: str) -> None:
        """Removes one of the caller's services. Does not wait for its jobs to end."""
        self._connection.call("servicectrl", self._timeout_s, action="stop", name=name)

    def _job(self, job_id: int, patience_s: float) -> JobInfo:
        return job_info(self._connection.call("jobinfo", patience_s, id=job_id))

    def _first_tasks(self, ids: list[int], end: float) -> dict[int, int]:
        """Maps those IDs that are of arrays to the IDs of their first tasks."""
        named = set(ids)
        firsts: dict[int, int] = {}
        try:
            for row in self._connection.rows_of(ids, max(_MIN_PATIENCE_S, end - time.monotonic())):
                if row["array_id"] in named and row["id"] <= row["array_id"] + 1:
                    firsts.setdefault(row["array_id"], row["id"])
        except Error as error:
            if not is_transient(error):
                raise
            raise TimeoutError(f"job {ids[0]} is not known to have ended: {error}") from None
        return firsts

    def _jobs_meant(
        self, job_id: int, whole_array: bool | None, patience_s: float
    ) -> list[JobInfo]:
        job = self._job(job_id, patience_s)
        if array_id := _array_meant(job_id, job, whole_array):
            rows = self._connection.rows("joblist", patience_s, array_id=array_id)
            return [job_info(row) for row in rows]
        return [dataclasses.replace(job, tasks=1)]

    def _deciding_task(self, array_id: int, patience_s: float) -> JobInfo:
        task = _arrays.deciding_task(self._connection, array_id, patience_s)
        return task or self._job(array_id, patience_s)  # which raises, if the cluster has none

    def _wait_for_array(self, array_id: int, end: float) -> JobInfo:
        """Watches one task at a time: the last unfinished one, which is likely to end last."""
        while True:
            task = self._deciding_task(array_id, max(_MIN_PATIENCE_S, end - time.monotonic()))
            if task.ended:
                return task
            left_s = None if end == math.inf else max(0, end - time.monotonic())
            self._wait_until([task.id + task.tasks - 1], _has_ended, left_s)

    def _follow(self, job_id: int, stream: str) -> Iterator[bytes]:
        def started(job: JobInfo) -> bool:
            return job.ended or (job.state in RUNNING and job.state != "STARTING")

        offset = 0
        while True:
            [job] = self._wait_until([job_id], started, None)
            if not _has_output(job):
                return
            # The host of a finished job may never return.
            patience_s = self._timeout_s if job.ended else 0.001 * _OUTPUT_WAIT_MS
            try:
                for data in self._connection.output(
                    job_id, stream, patience_s, offset, _OUTPUT_WAIT_MS
                ):
                    offset += len(data)
                    yield data
            except Error as error:
                if job.ended or (
                    not error.retriable and self._job(job_id, self._timeout_s).state in RUNNING
                ):
                    raise
                continue
            if job.ended:
                return

    def _wait_until(
        self,
        ids: list[int],
        reached: Callable[[JobInfo], bool],
        timeout_s: float | None,
        end: float | None = None,
    ) -> list[JobInfo]:
        if not self._finalizer.alive:
            raise Error("the connection is closed", "ECANCELED")
        if end is None:
            end = math.inf if timeout_s is None else time.monotonic() + timeout_s
        wanted = dict.fromkeys(ids)
        found: dict[int, JobInfo] = {}
        if end - time.monotonic() < 1:  # too short for a subscription: a finished job still counts
            current = map(job_info, self._connection.rows_of(list(wanted), self._timeout_s))
            found = {job.id: job for job in current if reached(job)}
        updates: queue.SimpleQueue[JobInfo | Exception] = queue.SimpleQueue()
        self._watcher.watch((job_id, updates.put) for job_id in wanted)
        try:
            while len(found) < len(wanted):
                left_s = None if timeout_s is None else max(0, end - time.monotonic())
                update = updates.get(timeout=left_s)
                if isinstance(update, Exception):
                    raise update
                if update.submit_time is None:
                    raise Error(
                        f"there is no job {update.id}",
                        "E_XCE_NOENT",
                        reason_code="job_not_found",
                        reason_arguments={"job": str(update.id)},
                    )
                if reached(update):
                    found[update.id] = update
        except queue.Empty:
            job_id = next(job_id for job_id in wanted if job_id not in found)
            raise TimeoutError(f"job {job_id} has not ended after {timeout_s} s") from None
        finally:
            for job_id in wanted:
                self._watcher.unwatch(job_id, updates.put)
        return [found[job_id] for job_id in ids]


def _timestamp(moment: datetime.date | None) -> str | None:
    if moment is None:
        return None
    if not isinstance(moment, datetime.date):
        raise TypeError(f"expected a datetime or a date, not {moment!r}")
    if not isinstance(moment, datetime.datetime):
        moment = datetime.datetime.combine(moment, datetime.time())
    return moment.astimezone(datetime.timezone.utc).isoformat(timespec="milliseconds")


def _checked_ids(job_ids: Iterable[int]) -> list[int]:
    ids = list(job_ids)
    for job_id in ids:
        if not isinstance(job_id, int) or not 0 < job_id < 2**63:
            raise ValueError(f"invalid job ID {job_id!r}")
    return ids


def _array_meant(job_id: int, job: JobInfo, whole_array: bool | None) -> int | None:
    """Returns the ID of the array that `job_id`, which found `job`, stands for, if any."""
    whole = job_id == job.array_id if whole_array is None else whole_array
    return job.array_id if whole else None


def _lines(pieces: Iterable[bytes]) -> Iterator[str]:
    decoder = codecs.getincrementaldecoder("utf-8")(errors="replace")
    partial = ""
    for data in pieces:
        *lines, partial = (partial + decoder.decode(data)).split("\n")
        yield from (line + "\n" for line in lines)
        if len(partial) >= _MAX_LINE_CHARS:
            yield partial
            partial = ""
    if partial := partial + decoder.decode(b"", final=True):
        yield partial


def _has_ended(job: JobInfo) -> bool:
    return job.ended


def _has_output(job: JobInfo) -> bool:
    return bool(job.fields["stdout_file"] or job.fields.get("earlier_output"))


def _submission(command: _settings.Command, settings: dict[str, Any]) -> dict[str, Any]:
    from xce import _inputs, _settings  # these load the executor, which queries do not need

    fields = _settings.merge({"command": _settings.command_words(command)}, settings)
    return _inputs.resolve(_settings.submission(fields))


def _close(connection: Connection, watcher: Watcher) -> None:
    watcher.close()
    connection.close()
