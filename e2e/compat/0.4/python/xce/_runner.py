"""The program that a job runs. Its source becomes the job's script, so hosts need no `xce` package.

A call file holds the pickled pair (function, [(args, kwargs), ...]). Its function is None if the
tasks of an array share the file `function`. A result file holds the pickled pair (values, failure):
the values up to the first call that raised, and None or (pickled exception, traceback).
"""

import io
import os
import pickle
import sys
from collections.abc import Callable
from typing import IO, Any, Optional

NO_FILES_CODE = 97
NO_FILES_TEXT = "xce: this host cannot read the job's arguments"

Calls = list[tuple[tuple[Any, ...], dict[str, Any]]]
Failure = Optional[tuple[Exception, str]]


def run_from_folder(folder: str, keyed: bool, path: list[str]) -> int:
    """Runs this task's calls from a shared folder, and stores the result beside them."""
    _prepare(path)
    task = os.path.join(folder, os.environ.get("XCE_ARRAY_INDEX", "0"))
    try:
        source = open(task + ".call", "rb")
    except OSError as error:
        print(f"{NO_FILES_TEXT}: {error}", flush=True)
        return NO_FILES_CODE
    if keyed and not os.path.exists(os.path.join(folder, "job")):
        # The client died before it recorded the job's ID, or is about to record it.
        first_id = os.environ.get("XCE_ARRAY_ID") or os.environ["XCE_JOB_ID"]
        with _create(task + ".job") as record:
            record.write(first_id.encode())
        os.replace(record.name, os.path.join(folder, "job"))
    if os.path.exists(task + ".result"):  # of an earlier attempt
        os.unlink(task + ".result")
    with source:
        function, calls = pickle.load(source)
    if function is None:
        with open(os.path.join(folder, "function"), "rb") as shared:
            function = pickle.load(shared)
    values, failure = _run(function, calls)
    with _create(task + ".partial") as out:
        code = _write_result(out, values, failure, keyed)
        if keyed:
            os.fsync(out.fileno())
    os.replace(out.name, task + ".result")
    return code


def run_inline(shared: bytes, call: bytes, umask: int, keyed: bool, path: list[str]) -> int:
    """Runs calls that came with the script, and writes the result to the standard error file."""
    import base64

    with open(os.dup(2), "wb") as out:
        os.dup2(1, 2)
        os.umask(umask)
        _prepare(path)
        out.truncate(0)
        function, calls = pickle.loads(base64.b64decode(call))
        if function is None:
            function = pickle.loads(base64.b64decode(shared))
        return _write_result(out, *_run(function, calls), keyed)


def _prepare(path: list[str]) -> None:
    sys.path[:] = path
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)


def _create(path: str) -> IO[bytes]:
    return open(path, "wb", opener=lambda name, flags: os.open(name, flags, 0o600))


def _run(function: Callable[..., Any], calls: Calls) -> tuple[list[Any], Failure]:
    values: list[Any] = []
    failure: Failure = None
    for args, kwargs in calls:
        try:
            value = function(*args, **kwargs)
        except Exception as error:
            text = _print_traceback(error)
            failure = failure or (error, text)
        else:
            if failure is None:
                values.append(value)
    return values, failure


def _print_traceback(error: Exception) -> str:
    import traceback

    below = error.__traceback__.tb_next if error.__traceback__ else None
    text = "".join(traceback.format_exception(type(error), error, below))
    print(text, end="", file=sys.stderr, flush=True)
    return text


def _write_result(out: IO[bytes], values: list[Any], failure: Failure, keyed: bool) -> int:
    """Returns the job's exit code. A value that cannot be pickled counts as that call's failure."""

    def write() -> None:
        exception = io.BytesIO()
        if failure:
            try:
                _dump(failure[0], exception, keyed)
            except Exception:
                exception.truncate(0)
        _dump((values, failure and (exception.getvalue(), failure[1])), out, keyed)

    try:
        write()
    except OSError:
        raise
    except Exception:
        for index, value in enumerate(values):
            try:
                _dump(value, io.BytesIO(), keyed)
            except Exception as error:
                values, failure = values[:index], (error, _print_traceback(error))
                break
        out.seek(0)
        out.truncate()
        write()
    out.flush()
    return 0 if failure is None else 1


def _dump(value: object, out: IO[bytes], keyed: bool) -> None:
    import cloudpickle

    class ForAnyRun(cloudpickle.CloudPickler):  # type: ignore[misc]
        """cloudpickle recognizes a script's classes only in the process that sent them."""

        def reducer_override(self, part: object) -> Any:
            if isinstance(part, type) and part.__module__ == "__main__":
                return _class_of_script, (part.__qualname__, cloudpickle.dumps(part))
            return super().reducer_override(part)

    (ForAnyRun if keyed else cloudpickle.CloudPickler)(out).dump(value)


def _class_of_script(name: str, pickled: bytes) -> Any:
    """Runs in the client. Prefers the class that its script now has under this name."""
    found = getattr(sys.modules["__main__"], name, None)
    if isinstance(found, type) and found.__module__ == "__main__":
        return found
    return pickle.loads(pickled)
