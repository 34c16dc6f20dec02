"""Copies the user's own modules, so that a waiting job runs them as they were at submission.

A module is the user's own unless it belongs to the standard library or an installed package. The
snapshot has those that are loaded, and those that the `import` statements of their code, or of the
submitted functions, can reach.
"""

from __future__ import annotations

import contextlib
import dataclasses
import dis
import functools
import hashlib
import importlib.machinery
import importlib.util
import linecache
import marshal
import os
import sys
import sysconfig
import threading
import time
import types
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

from xce._errors import Error
from xce._host_modules import PACKAGE

if TYPE_CHECKING:
    from xce._host_modules import Module

MAX_FILES = 10_000
MAX_BYTES = 64 << 20
_MAX_SCRIPT_CHARS = 4 << 20  # a longer script gets tracebacks from its file
_SETTLED_S = 2.0  # a younger file can change again without a change of its times
_SEARCH_AGAIN_S = 1.0
_NEVER_OWN = ("__main__", "__mp_main__", "xce", PACKAGE, "cloudpickle")
_IMPORT_NAME = dis.opmap["IMPORT_NAME"]

# A module's file (None for a namespace package) and its __path__.
_Place = tuple["str | None", "list[str] | None"]


@dataclasses.dataclass(frozen=True, eq=False)
class _Copy:
    module: Module
    imports: frozenset[str] = frozenset()

    @functools.cached_property
    def digest(self) -> str:
        return hashlib.sha256(self.module[2]).hexdigest()[:16]


class Snapshots:
    """Thread-safe. Reads a file again only if it may have changed."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._installed: set[str] = set()  # loaded modules that are not the user's own
        self._not_found: dict[str, float] = {}  # other names, and when to look for them again
        self._copies: dict[str, tuple[object, _Copy]] = {}  # with the file's times, once settled
        self._last: tuple[object, bytes] = None, b""

    def take(self, codes: Iterable[types.CodeType], modules: bool) -> tuple[bytes, list[str]]:
        """Returns what `_host_script.Script` takes, and the names of the user's own modules.

        `codes` travel by value. Without `modules`, the snapshot has only their source.
        """
        distinct = set(codes)
        with self._lock:
            places = self._loaded()
            copies = self._copy_all(places, distinct) if modules else {}
            files = sorted({code.co_filename for code in distinct})
            texts = {file: "".join(linecache.getlines(file)) for file in files}
            sources = {f: text for f, text in texts.items() if 0 < len(text) <= _MAX_SCRIPT_CHARS}
            if self._last[0] != (copies, sources):
                content = {name: copies[name].module for name in sorted(copies)}, sources
                data = marshal.dumps(content) if copies or sources else b""
                self._last = (copies, sources), data
            return self._last[1], sorted({*places, *copies})

    def hashes(self, names: Iterable[str]) -> dict[str, tuple[str, str]]:
        """Returns the file and its hash for each name that is one of the user's own modules."""
        found = {}
        with self._lock:
            places: dict[str, _Place | None] = dict(self._loaded())
            for name in names:
                if (place := self._find(name, places)) and place[0]:
                    with contextlib.suppress(OSError):
                        found[name] = place[0], self._copy(name, place, MAX_BYTES).digest
        return found

    def _loaded(self) -> dict[str, _Place]:
        places = {}
        loaded = sys.modules.copy()
        for name in loaded.keys() - self._installed:
            if place := _own_place(name, _variables(loaded[name]).get("__spec__")):
                locations = _variables(loaded[name]).get("__path__")
                places[name] = place[0], None if locations is None else list(map(str, locations))
            else:
                self._installed.add(name)
        return places

    def _copy_all(self, loaded: dict[str, _Place], codes: set[types.CodeType]) -> dict[str, _Copy]:
        places: dict[str, _Place | None] = dict(loaded)
        package = _variables(sys.modules.get("__main__")).get("__package__") or ""
        wanted = [*loaded, *(name for code in codes for name in _imports_cached(code, package))]
        copies: dict[str, _Copy] = {}
        size = 0
        while wanted:
            name = wanted.pop()
            if name in copies or not (place := self._find(name, places)):
                continue
            try:
                copies[name] = self._copy(name, place, MAX_BYTES - size)
            except OSError:  # the job reports it, if it needs the module
                continue
            size += len(copies[name].module[2])
            if len(copies) > MAX_FILES or size > MAX_BYTES:
                raise Error(
                    f"your own modules exceed the limit of a snapshot ({MAX_FILES} files, "
                    f"{MAX_BYTES >> 20} MiB) at {place[0]}; install them as a package, or pass "
                    "Executor(snapshot=False)",
                    "E2BIG",
                )
            wanted += copies[name].imports
        return copies

    def _find(self, name: str, places: dict[str, _Place | None]) -> _Place | None:
        """Looks for one of the user's own modules without importing anything."""
        if name in places:
            return places[name]
        if name in self._installed or time.monotonic() < self._not_found.get(name, 0):
            return None
        parent = name.rpartition(".")[0]
        try:
            if not parent:
                spec = importlib.util.find_spec(name)
            elif (place := self._find(parent, places)) and place[1]:
                spec = _find_submodule(name, place[1])
            else:
                spec = None
        except (ImportError, ValueError):
            spec = None
        places[name] = _own_place(name, spec)
        if places[name] is None:
            self._not_found[name] = time.monotonic() + _SEARCH_AGAIN_S
        return places[name]

    def _copy(self, name: str, place: _Place, room: int) -> _Copy:
        file, locations = place
        known, copy = self._copies.get(name, (None, None))
        loader = _variables(sys.modules.get(name)).get("__loader__")
        stamp: object = place
        if inherited := getattr(loader, "xce_snapshot", None):  # this program is itself a job
            source = inherited[2]
        elif file is None:
            source = b""
        else:
            status = os.stat(file)
            stamp = place, status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns
            if copy and stamp == known:
                return copy
            with open(file, "rb") as opened:
                source = opened.read(min(status.st_size, room) + 1)
            if len(source) > room:
                return _Copy((file, locations, source, None))
            if time.time() - status.st_ctime < _SETTLED_S:
                stamp = None
        if copy is None or copy.module[:3] != (file, locations, source):
            copy = _compile(name, place, source)
        self._copies[name] = stamp, copy
        return copy


snapshots = Snapshots()


def _variables(module: object) -> dict[str, Any]:
    """Does not wake a module that loads lazily."""
    try:
        return object.__getattribute__(module, "__dict__")  # type: ignore[no-any-return]
    except AttributeError:
        return {}


def _find_submodule(name: str, locations: list[str]) -> importlib.machinery.ModuleSpec | None:
    """With its full name, a namespace package could be found only if its parent were loaded."""
    found = importlib.machinery.PathFinder.find_spec(name.rpartition(".")[2], locations)
    if found is None:
        return None
    spec = importlib.machinery.ModuleSpec(name, None, origin=found.origin)
    if found.submodule_search_locations is not None:
        spec.submodule_search_locations = list(found.submodule_search_locations)
    return spec


def _own_place(name: str, spec: Any) -> _Place | None:
    if getattr(spec, "name", None) != name or name.partition(".")[0] in _NEVER_OWN:
        return None
    found = spec.submodule_search_locations
    locations = None if found is None else list(found)
    if spec.origin is None and locations:
        return (None, locations) if any(map(_is_own_directory, locations)) else None
    if str(spec.origin).endswith(".py") and _is_own_directory(os.path.dirname(spec.origin)):
        return os.path.abspath(spec.origin), locations
    return None


@functools.cache
def _is_own_directory(directory: str) -> bool:
    path = Path(os.path.abspath(directory))
    standard = {Path(sysconfig.get_path("stdlib")), Path(os.__file__).parent}
    if {"site-packages", "dist-packages"} & set(path.parts) or standard & {path, *path.parents}:
        return False
    # `pip install --target` leaves its records beside the packages.
    roots = {path, *path.parents} & {Path(entry) for entry in sys.path if isinstance(entry, str)}
    return not any(any(root.glob("*.dist-info/RECORD")) for root in roots - _script_directories())


def _script_directories() -> set[Path]:
    script = _variables(sys.modules.get("__main__")).get("__file__")
    return {Path(os.path.abspath(script)).parent} if script else set()


def _compile(name: str, place: _Place, source: bytes) -> _Copy:
    file, locations = place
    try:
        code = compile(source, file or "", "exec", dont_inherit=True, optimize=0)
    except (SyntaxError, ValueError, RecursionError):  # the job raises it at the import
        return _Copy((file, locations, source, None))
    package = name.rpartition(".")[0] if locations is None else name
    return _Copy((file, locations, source, marshal.dumps(code)), frozenset(_imports(code, package)))


@functools.lru_cache(maxsize=4096)
def _imports_cached(code: types.CodeType, package: str) -> frozenset[str]:
    return frozenset(_imports(code, package))


def _imports(code: types.CodeType, package: str) -> Iterator[str]:
    """Yields every name that may be a module that the code imports."""
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from _imports(constant, package)
    if _IMPORT_NAME not in code.co_code[::2]:
        return
    steps = [step for step in dis.get_instructions(code) if step.opname != "EXTENDED_ARG"]
    for level, members, step in zip(steps, steps[1:], steps[2:]):
        if step.opname == "IMPORT_NAME" and isinstance(level.argval, int):
            try:
                name = importlib.util.resolve_name("." * level.argval + step.argval, package)
            except ImportError:
                continue
            parts = name.split(".")
            yield from (".".join(parts[: count + 1]) for count in range(len(parts)))
            yield from (f"{name}.{member}" for member in members.argval or ())
