"""Runs Python functions and commands as jobs of an XCE cluster, through concurrent.futures."""

import importlib
import os

TYPE_CHECKING = False  # importing typing would take longer than all of this module
if TYPE_CHECKING:
    from xce._client import Client
    from xce._errors import Error, JobFailed
    from xce._executor import Executor
    from xce._future import Job
    from xce._job_info import JobInfo, State
    from xce._outlook import Outlook
    from xce._service import Service

__all__ = ["Client", "Error", "Executor", "Job", "JobFailed", "JobInfo", "Outlook", "Service", "State"]
with open(os.path.join(os.path.dirname(__file__), "VERSION"), encoding="ascii") as _file:
    __version__ = _file.read().strip()

# Each module is imported at the first use of one of its names.
_MODULES = {
    "Client": "_client",
    "Error": "_errors",
    "Executor": "_executor",
    "Job": "_future",
    "JobFailed": "_errors",
    "JobInfo": "_job_info",
    "Outlook": "_outlook",
    "Service": "_service",
    "State": "_job_info",
}

if not TYPE_CHECKING:  # a type checker would then accept any misspelled name

    def __getattr__(name: str) -> object:
        if name not in _MODULES:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        value = getattr(importlib.import_module(f"{__name__}.{_MODULES[name]}"), name)
        globals()[name] = value
        return value

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})
