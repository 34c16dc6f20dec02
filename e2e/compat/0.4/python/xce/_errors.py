"""The package's exceptions, and its logger."""

from __future__ import annotations

import logging

from xce._job_info import JobInfo

log = logging.getLogger("xce")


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
    ) -> None:
        super().__init__(message)
        self.name = name  # libxce's status, such as "E_XCE_PERM"
        self.retriable = retriable
        self.outcome_unknown = outcome_unknown  # the write may have been applied
        self.job_id = job_id  # with E_XCE_DUP_JOB, the job that has the submit key


class JobFailed(Exception):
    """A job ended without a result: it was killed, lost its host, timed out or crashed."""

    def __init__(self, message: str, job: JobInfo | None = None) -> None:
        super().__init__(message)
        self.job = job
