"""A hash of functions and arguments that is the same in every run of a program.

A plain pickle is not: it contains file names, line numbers, random class IDs and the order of sets,
and it depends on which equal strings are the same object.
"""

from __future__ import annotations

import dis
import hashlib
import pickle
import sys
import types
from collections.abc import Iterator
from typing import Any

import cloudpickle

_PLAIN = frozenset({type(None), bool, int, float, str, bytes, tuple, list, dict})


def fingerprint(value: object) -> str:
    """Raises the errors of pickling `value`."""
    try:
        return _digest(value, (), memo=False)
    except (ValueError, RecursionError):  # it contains a cycle
        return _digest(value, (), memo=True)


class _Hash:
    def __init__(self) -> None:
        self.state = hashlib.sha256()

    def write(self, data: Any) -> None:
        self.state.update(data.raw() if isinstance(data, pickle.PickleBuffer) else data)


def _digest(value: object, enclosing: tuple[int, ...], memo: bool) -> str:
    out = _Hash()
    _Pickler(out, enclosing, memo).dump(value)
    return out.state.hexdigest()


class _Pickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    def __init__(self, out: _Hash, enclosing: tuple[int, ...], memo: bool) -> None:
        super().__init__(out, protocol=5)
        self.fast = not memo
        self._enclosing = enclosing  # the objects that are being described, outermost first
        self._digests: dict[int, tuple[object, str]] = {}

    def persistent_id(self, value: Any) -> str | None:
        """Returns the text that replaces an object, or None to pickle it as usual."""
        if type(value) in _PLAIN:
            return None
        if isinstance(value, types.ModuleType):
            return value.__name__
        if isinstance(value, (type, types.FunctionType)) and not _is_sent_by_value(value):
            return f"{value.__module__}:{value.__qualname__}"
        if not isinstance(value, (type, types.FunctionType, types.CodeType, set, frozenset)):
            return None
        if id(value) in self._enclosing:
            return f"enclosing {self._enclosing.index(id(value))}"
        if id(value) not in self._digests:
            self._digests[id(value)] = value, self._describe(value)
        return self._digests[id(value)][1]

    def _describe(self, value: Any) -> str:
        def digest(part: object) -> str:
            return _digest(part, (*self._enclosing, id(value)), memo=not self.fast)

        if isinstance(value, (set, frozenset)):
            return digest((type(value), sorted(map(digest, value))))
        if isinstance(value, types.CodeType):
            return digest((value.co_code, value.co_consts, value.co_names, value.co_varnames))
        if isinstance(value, type):
            return digest((value.__qualname__, value.__bases__, list(_class_members(value))))
        used = sorted(set(_global_names(value.__code__)) & value.__globals__.keys())
        variables = [(name, value.__globals__[name]) for name in used]
        defaults = value.__defaults__, value.__kwdefaults__
        return digest((value.__qualname__, value.__code__, defaults, value.__closure__, variables))


def _is_sent_by_value(value: type | types.FunctionType) -> bool:
    """Whether `value` cannot be imported by its name, which a wrapper may have copied."""
    found: object = None if value.__module__ == "__main__" else sys.modules.get(value.__module__)
    for name in value.__qualname__.split("."):
        found = getattr(found, name, None)
    return found is not value


def _global_names(code: types.CodeType) -> Iterator[str]:
    for instruction in dis.get_instructions(code):
        if instruction.opname in ("LOAD_GLOBAL", "LOAD_NAME"):
            yield instruction.argval
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from _global_names(constant)


def _class_members(cls: type) -> Iterator[tuple[str, object]]:
    """Yields the methods and constants, without the interpreter's caches."""
    for name, member in vars(cls).items():
        if isinstance(member, (staticmethod, classmethod)):
            yield name, member.__func__
        elif isinstance(member, property):
            yield name, member.fget
        elif isinstance(member, types.FunctionType):
            yield name, member
        elif name != "_abc_impl" and not (name.startswith("_") and name.endswith("_")):
            yield name, member
