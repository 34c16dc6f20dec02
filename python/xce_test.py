"""The package against a cluster that runs: `XCE_MASTERS=... python3 python/xce_test.py`."""

import concurrent.futures
import os

import xce


def invert(x: int) -> float:
    print("inverting", x)
    return 1 / x


with xce.Executor(cpus=1) as jobs:
    assert jobs.submit(pow, 2, 10).result() == 1024
    assert list(jobs.map(lambda x: x * x, range(3))) == [0, 1, 4], "functions need no names, and results keep their order"
    assert jobs.run(["sh", "-c", "exit 3"]).result() == 3
    try:
        jobs.submit(invert, 0).result()
        raise AssertionError("the exception of a function is lost")
    except ZeroDivisionError as error:
        assert "in invert" in str(error.__cause__), "it tells where it was raised"
    try:
        jobs.submit(os._exit, 4).result()
        raise AssertionError("a job without a result has one")
    except xce.JobFailed as failure:
        assert "exit code 4" in str(failure), failure
    endless = jobs.run(["sleep", "1000"])
    soon = jobs.run(["true"])
    assert concurrent.futures.wait([endless, soon], return_when="FIRST_COMPLETED").done == {soon}
    assert endless.cancel() and endless.cancelled(), "a job that runs can be cancelled"
    try:
        jobs.run(["true"], cpu=1)
        raise AssertionError("a setting that does not exist is taken")
    except xce.Error as refusal:
        assert "there is no 'cpu'" in str(refusal), refusal
        assert not refusal.outcome_unknown
print("the Python package works")
