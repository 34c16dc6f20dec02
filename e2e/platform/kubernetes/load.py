"""A user who keeps submitting and listing jobs, and never repeats a request."""

import contextlib
import itertools
import secrets
import threading
from collections.abc import Iterator

import node
from machine import CheckError
from release import Release, expect

PAUSE_S = 1
READS_PER_JOB = 7
MAX_REQUESTS = 10_000


@contextlib.contextmanager
def under_load(release: Release) -> Iterator[None]:
    """Checks at the end that no request has failed, and that each job has run exactly once."""
    record = f"starts-{secrets.token_hex(4)}"
    jobs: list[int] = []
    failures: list[str] = []
    requests = itertools.count()
    done = threading.Event()

    def send() -> None:
        while not done.wait(PAUSE_S) and (number := next(requests)) < MAX_REQUESTS:
            try:
                if number % (READS_PER_JOB + 1) == 0:
                    # An interrupted job would start again or be lost, depending on requeue. Its
                    # last command makes it fail if a request of the command line does.
                    script = f"echo $XCE_JOB_ID >>{record}; sleep 2; xce jobs $XCE_JOB_ID"
                    jobs.append(release.submit(script, requeue=len(jobs) % 2 == 0))
                else:
                    release.api("/jobs?limit=1&fields=id")
            except CheckError as error:
                failures.append(str(error))

    release.api("/whoami")  # gets the token while the login pod is there
    user = threading.Thread(target=send)
    user.start()
    try:
        yield
        expect(user.is_alive(), True, "whether the load has lasted")
    finally:
        done.set()
        user.join()
    expect(failures, [], "failed requests")
    for job in jobs:
        expect(release.result(job), ("COMPLETED", 1), f"state and starts of job {job}")
    starts = release.machine.sh(f"cat {node.HOME}/user/{record}").split()
    expect(sorted(map(int, starts)), jobs, "jobs that started")
    print(f"       {next(requests)} requests, {len(jobs)} jobs", flush=True)
