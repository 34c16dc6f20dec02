"""Runs Python functions and commands as jobs of an XCE cluster, through concurrent.futures."""

from pathlib import Path

from xce._client import Client
from xce._errors import Error, JobFailed
from xce._executor import Executor
from xce._future import Job
from xce._job_info import JobInfo, State
from xce._outlook import Outlook

__all__ = ["Client", "Error", "Executor", "Job", "JobFailed", "JobInfo", "Outlook", "State"]
__version__ = Path(__file__).with_name("VERSION").read_text().strip()
