"""Reads the results that the jobs of release 0.4 have stored under a key, or will store.

Such a file is one pickle of (values, failure): the values up to the first call that raised, and
None or (pickled exception, traceback).
"""

from __future__ import annotations

import io
import marshal
import pickle
from typing import IO

from xce import _host_records as records
from xce._host_loader import Scope
from xce._host_pickler import Dumper

_NOT_KEPT = "release 0.4 ran this call, and kept no results after the job's first exception\n"


def is_result(file: IO[bytes]) -> bool:
    file.seek(0)
    return file.read(1) == pickle.PROTO


def convert_result(file: IO[bytes], calls: int, scope: Scope) -> bytes:
    """Returns the content of a result file in today's format."""
    file.seek(0)
    values, failure = pickle.load(file)
    out, dumper = io.BytesIO(), Dumper(scope)
    records.write_start(out)
    for value in values:
        records.write(out, records.VALUE, dumper.dump(value, list_classes=True))
    if failure:
        records.write(out, records.FAILURE, [marshal.dumps((failure[1], failure[0]))])
        for _ in range(len(values) + 1, calls):
            records.write(out, records.FAILURE, [marshal.dumps((_NOT_KEPT, b""))])
    records.write(out, records.CLASSES, [marshal.dumps(dumper.classes)])
    records.write(out, records.END)
    return out.getvalue()
