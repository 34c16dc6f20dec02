"""The package's exceptions, and its logger."""

from __future__ import annotations

import logging
from collections.abc import Mapping
from typing import Literal

from xce._job_info import JobInfo

log = logging.getLogger("xce")

RetryClass = Literal["never", "soon", "later", "check"]


class Error(Exception):
    """The cluster refused a request, or cannot be reached."""

    def __init__(
        self,
        message: str,
        name: str = "EINVAL",
        *,
        retriable: bool = False,
        outcome_unknown: bool = False,
        job_id: int | None = None,
        reason_code: str | None = None,
        reason_arguments: Mapping[str, str] | None = None,
        retry_class: RetryClass | None = None,
    ) -> None:
        super().__init__(message)
        self.name = name  # libxce's status, such as "E_XCE_PERM"
        self.retriable = retriable
        self.outcome_unknown = outcome_unknown  # the write may have been applied
        self.job_id = job_id  # with E_XCE_DUP_JOB, the job that has the submit key
        self.reason_code = reason_code  # the cause, such as "job_not_found"
        self.reason_arguments = dict(reason_arguments or {})
        self._retry_class: RetryClass = retry_class or ("later" if retriable else "never")

    @property
    def retry_class(self) -> RetryClass:
        """Whether the request may succeed when it is sent again."""
        return "check" if self.outcome_unknown else self._retry_class


class JobFailed(Exception):
    """A job ended without a result: it was killed, lost its host, timed out or crashed."""

    def __init__(self, message: str, job: JobInfo | None = None) -> None:
        super().__init__(message)
        self.job = job


class JobExit(SystemExit, JobFailed):
    """A function called sys.exit(). Handlers for either base class catch it."""

    def __init__(self, raised: SystemExit, job: JobInfo | None = None) -> None:
        SystemExit.__init__(self, *raised.args)
        self.job = job

    def __reduce__(self) -> tuple[object, ...]:
        return SystemExit, self.args


JobExit.__name__ = JobExit.__qualname__ = "SystemExit"  # as other executors report it
