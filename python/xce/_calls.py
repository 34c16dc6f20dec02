"""Writes the files from which jobs read their calls. _host_calls.py reads them."""

from __future__ import annotations

import dataclasses
import marshal
import os
import signal
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from xce import _edits
from xce import _host_records as records
from xce._errors import log
from xce._host_loader import Parts
from xce._host_pickler import Dumper
from xce._inputs import Inputs
from xce._snapshot import snapshots
from xce._splice import CallFile
from xce._stored import CLIENT
from xce._workspace import Workspace

_COSTLY_COPIES_BYTES = 10 << 30  # about ten seconds of CPU time
_COSTLY_COPIES = (
    "xce: each call of this map gets its own copy of the same large data. If the calls only read "
    "it, bind it to the function with functools.partial and pass isolate=False, which is faster."
)


@dataclasses.dataclass(frozen=True)
class Calls:
    """The calls of one `submit` or `map`. Only a single call can have keyword arguments."""

    function: Callable[..., Any]
    arguments: list[tuple[tuple[Any, ...], dict[str, Any]]]
    isolate: bool = True  # each call has its own objects and state
    skippable: bool = False  # each call has a future that can be cancelled


@dataclasses.dataclass(frozen=True)
class Writer:
    calls: Calls
    sizes: Sequence[int]  # calls per task
    request: Mapping[str, Any]
    inputs: Inputs  # receives the futures among the arguments
    workspace: Workspace
    snapshot: bool

    def write(self, directory: Path) -> dict[str, Any]:
        """Returns notes for the batch's manifest. Raises the errors of pickling."""
        dumper = Dumper(CLIENT, self.inputs.add)
        function, arguments = self.calls.function, self.calls.arguments
        if len(arguments) == 1:  # in one pickle, the function and the arguments can share objects
            call = dumper.dump((function, *arguments[0]))
            with records.create(directory / "0.calls") as out:
                notes = self._write_shared(out, dumper, None)
                records.write(out, records.CALL, call)
            self._write_inputs(directory, [self.inputs.take_added()])
            return notes
        pickled = dumper.dump(function)
        copied = sum(map(len, pickled)) * (len(arguments) - len(self.sizes)) * self.calls.isolate
        common, keys, start, warned = self.inputs.take_added(), [], 0, False
        for index, size in enumerate(self.sizes):
            with records.create(directory / f"{index}.calls") as out:
                file = CallFile(out)
                for args, _ in arguments[start : start + size]:
                    file.add(dumper.dump(args, list_classes=True))
            keys.append(common | self.inputs.take_added())
            start += size
            copied += file.repeated_bytes
            if copied > _COSTLY_COPIES_BYTES and not warned:
                warned = True
                log.warning(_COSTLY_COPIES)
        name = "shared" if len(self.sizes) > 1 else "0.calls"
        with records.create(directory / name, "ab") as out:
            notes = self._write_shared(out, dumper, pickled)
        self._write_inputs(directory, keys)
        return notes

    def _write_inputs(self, directory: Path, keys: Iterable[set[str]]) -> None:
        for index, needed in enumerate(keys if self.inputs.futures else ()):
            with records.create(directory / f"{index}.inputs") as out:
                out.write(self.inputs.describe(needed))

    def _write_shared(self, out: Any, dumper: Dumper, function: Parts | None) -> dict[str, Any]:
        snapshot, own_modules = snapshots.take(dumper.codes.values(), self.snapshot)
        warning = _signal_number(self.request.get("warn_signal"))
        setup = {
            "path": _search_path(),
            "snapshot": str(self.workspace.share(snapshot)) if snapshot else "",
            "own_modules": own_modules,
            "classes": dumper.classes,
            "has_inputs": bool(self.inputs.futures),
            "isolate": self.calls.isolate,
            "skippable": self.calls.skippable and max(self.sizes) > 1,
            "warning": (warning, self.request.get("warn_to") == "script"),
        }
        records.write(out, records.SETUP, [marshal.dumps(setup)])
        if function is not None:
            records.write(out, records.FUNCTION, function)
        return _edits.record(self.workspace, own_modules) if self.workspace.keyed else {}


def _search_path() -> list[str]:
    """A relative entry, such as the prompt's "", means our directory and then the job's."""
    path = []
    for entry in map(os.fsdecode, sys.path):
        path += [str(entry)] if os.path.isabs(entry) else [os.path.abspath(entry), str(entry)]
    return path


def _signal_number(value: Any) -> int:
    """Returns a signal that can be caught, or 0."""
    catchable = isinstance(value, int) and value not in (signal.SIGKILL, signal.SIGSTOP)
    return int(value) if catchable and 0 < value < signal.NSIG else 0
