"""A hash of functions and arguments that is the same in every run of a program.

A plain pickle is not: it contains file names, line numbers, random class IDs and the order of sets,
and it depends on which equal strings are the same object.
"""

from __future__ import annotations

import dataclasses
import dis
import enum
import functools
import hashlib
import pickle
import types
import typing
from collections.abc import Callable, Container, Iterator
from typing import Any

import cloudpickle

from xce._host_pickler import DISPATCHER_CODE
from xce._host_reductions import (
    SENTINEL,
    TYPE_ALIAS,
    is_importable,
    is_sent_by_value,
    resolve_lazy_imports,
)

_PLAIN = frozenset({type(None), bool, int, float, str, bytes, tuple, list, dict})
# *args, **kwargs, generator, coroutine and asynchronous generator.
_SIGNATURE_FLAGS = 0x04 | 0x08 | 0x20 | 0x80 | 0x200
_CACHED = type(functools.lru_cache(id))
# Members of a class that the interpreter derives, or that change when the code is moved.
_INCIDENTAL = frozenset(
    "__doc__ __module__ __qualname__ __slotnames__ __firstlineno__ __static_attributes__".split()
)
# From Python 3.14, these evaluate annotations. They can refer to all members of a class.
_ANNOTATORS = ("__annotate__", "__annotate_func__")
_TYPE_VARIABLES = tuple(
    getattr(typing, name)
    for name in ("TypeVar", "ParamSpec", "TypeVarTuple")
    if name in dir(typing)
)


@dataclasses.dataclass
class Findings:
    mentioned: set[str] = dataclasses.field(default_factory=set)  # names that occur as strings
    differs_from_0_5: bool = False  # `of_release_0_5` may give another fingerprint


@dataclasses.dataclass(frozen=True)
class _Rules:
    as_release_0_4: bool = False  # which missed some differences
    # Up to release 0.5, line numbers that Python 3.13 and later keep in classes were hashed too.
    with_lines: bool = False
    names: Container[str] = ()
    found: Findings = dataclasses.field(default_factory=Findings)
    input_key: Callable[[object], str | None] = lambda _: None


def fingerprint(value: object) -> str:
    """Raises the errors of pickling `value`."""
    return _fingerprint(value, _Rules())


def with_names(
    value: object, names: Container[str], input_key: Callable[[object], str | None]
) -> tuple[str, Findings]:
    """Returns the fingerprint, and those of `names` that `value` or its function has as strings.

    `input_key` returns the key of a future, and otherwise None.
    """
    rules = _Rules(names=names, input_key=input_key)
    return _fingerprint(value, rules), rules.found


def of_release_0_5(value: object, input_key: Callable[[object], str | None]) -> str | None:
    """Returns the fingerprint under which release 0.5 has stored `value`, if it could."""
    try:
        return _fingerprint(value, _Rules(with_lines=True, input_key=input_key))
    except (pickle.PicklingError, TypeError, ValueError):
        return None


def of_release_0_4(value: object) -> str | None:
    """Returns the fingerprint under which release 0.4 has stored `value`, if it could."""
    try:
        return _fingerprint(value, _Rules(as_release_0_4=True, with_lines=True))
    except (pickle.PicklingError, TypeError, ValueError):
        return None


def _fingerprint(value: object, rules: _Rules) -> str:
    try:
        return _digest(value, (), False, rules)
    except (ValueError, RecursionError):  # it contains a cycle
        return _digest(value, (), True, rules)


class _Hash:
    def __init__(self) -> None:
        self.state = hashlib.sha256()

    def write(self, data: Any) -> None:
        self.state.update(data.raw() if isinstance(data, pickle.PickleBuffer) else data)


def _digest(value: object, enclosing: tuple[int, ...], memo: bool, rules: _Rules) -> str:
    out = _Hash()
    _Pickler(out, enclosing, memo, rules).dump(value)
    return out.state.hexdigest()


class _Pickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    def __init__(self, out: _Hash, enclosing: tuple[int, ...], memo: bool, rules: _Rules) -> None:
        super().__init__(out, protocol=5)
        self.fast = not memo
        self._rules = rules
        self._enclosing = enclosing  # the objects that are being described, outermost first
        self._digests: dict[int, tuple[object, str]] = {}

    def persistent_id(self, value: Any) -> str | None:
        """Returns the text that replaces an object, or None to pickle it as usual."""
        rules = self._rules
        if type(value) in _PLAIN:
            if type(value) is str and value in rules.names:
                rules.found.mentioned.add(value)
            return None
        if isinstance(value, types.ModuleType):
            return value.__name__
        if (key := rules.input_key(value)) is not None:
            return f"future {key}"
        named = (type, types.FunctionType, *(() if rules.as_release_0_4 else (_CACHED,)))
        if isinstance(value, named) and not is_sent_by_value(value):
            if isinstance(value, types.FunctionType):
                constants = strings(value.__code__)
                rules.found.mentioned.update(filter(rules.names.__contains__, constants))
            return f"{value.__module__}:{value.__qualname__}"
        if type(value) in _TYPE_VARIABLES and not is_importable(value):
            return f"type variable {value.__name__}"  # its pickle has a random ID
        if type(value) is SENTINEL:
            return f"sentinel {value.__module__}:{value.__name__}"
        alias = type(value) is TYPE_ALIAS and not is_importable(value)
        if not (alias or isinstance(value, (*named, types.CodeType, set, frozenset))):
            return None
        if id(value) in self._enclosing:
            return f"enclosing {self._enclosing.index(id(value))}"
        if id(value) not in self._digests:
            self._digests[id(value)] = value, self._describe(value)
        return self._digests[id(value)][1]

    def _describe(self, value: Any) -> str:
        skipped = () if self._rules.with_lines else _ANNOTATORS
        if any(name in getattr(value, "__dict__", ()) for name in skipped):
            self._rules.found.differs_from_0_5 = True

        def digest(*parts: object) -> str:
            if not self._rules.as_release_0_4:
                parts += _details(value, skipped)
            return _digest(parts, (*self._enclosing, id(value)), not self.fast, self._rules)

        if isinstance(value, (set, frozenset)):
            enclosing = *self._enclosing, id(value)
            items = (_digest(item, enclosing, not self.fast, self._rules) for item in value)
            return digest(type(value), sorted(items))
        if isinstance(value, types.FunctionType) and value.__code__ is DISPATCHER_CODE:
            registry = list(vars(value)["registry"].items())
            return _digest(registry, (*self._enclosing, id(value)), not self.fast, self._rules)
        if isinstance(value, _CACHED):
            return digest(value.__wrapped__, value.cache_parameters())
        if type(value) is TYPE_ALIAS:
            try:
                return digest(value.__name__, value.__value__)
            except NameError:  # it names something that only a type checker imports
                return digest(value.__name__)
        # The name of a variable is not a mention of the environment variable of that name.
        label: Callable[[Any], object] = (lambda name: name) if self._rules.as_release_0_4 else repr
        if isinstance(value, types.CodeType):
            names = value.co_names, value.co_varnames
            if "__firstlineno__" in value.co_names and not self._rules.with_lines:
                self._rules.found.differs_from_0_5 = True
                return digest(_without_line_number(value), *map(label, names))
            return digest(value.co_code, value.co_consts, *map(label, names))
        if isinstance(value, type):
            members = [pair for pair in _class_members(value) if pair[0] not in skipped]
            return digest(value.__qualname__, value.__bases__, members)
        resolve_lazy_imports(value)
        used = sorted(set(_global_names(value.__code__)) & value.__globals__.keys())
        variables = [(label(name), value.__globals__[name]) for name in used]
        defaults = value.__defaults__, value.__kwdefaults__
        return digest(value.__qualname__, value.__code__, defaults, value.__closure__, variables)


def _without_line_number(body: types.CodeType) -> list[tuple[str, object]]:
    """Returns the instructions of a class's body, apart from loading `__firstlineno__`."""
    kept: list[tuple[str, object]] = []
    for step in dis.get_instructions(body):
        if (step.opname, step.argval) == ("STORE_NAME", "__firstlineno__"):
            kept.pop()
        kept.append((step.opname, step.argval if step.opcode in dis.hasconst else step.arg))
    return kept


def _details(value: Any, skipped: Container[str]) -> tuple[object, ...]:
    """Returns the parts of an object that release 0.4 left out, without `skipped` attributes."""
    if isinstance(value, types.CodeType):
        counts = value.co_argcount, value.co_posonlyargcount, value.co_kwonlyargcount
        handlers = getattr(value, "co_exceptiontable", b"")
        return counts, value.co_flags & _SIGNATURE_FLAGS, handlers
    if not isinstance(value, type):
        attributes = getattr(value, "__dict__", {}).items()
        return (sorted(pair for pair in attributes if pair[0] not in skipped),)
    parts: list[object] = [type(value)]
    if isinstance(value, enum.EnumMeta):
        members: Any = value.__members__
        parts += [(name, member.value) for name, member in members.items()]
    for name, member in vars(value).items():
        if isinstance(member, property):
            parts.append((name, member.fset, member.fdel))
        elif name not in _INCIDENTAL and type(member) in (bool, int, float, str, bytes, tuple):
            parts.append((name, member))
    return tuple(parts)


def strings(constant: object) -> Iterator[str]:
    """Yields the string constants of a code object, including those of its inner functions."""
    if isinstance(constant, str):
        yield constant
    elif isinstance(constant, types.CodeType):
        yield from strings(constant.co_consts)
    elif isinstance(constant, (tuple, frozenset)):
        for part in constant:
            yield from strings(part)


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
        elif isinstance(member, functools.cached_property):
            yield name, member.func
        elif isinstance(member, types.FunctionType):
            yield name, member
        elif name != "_abc_impl" and not (name.startswith("_") and name.endswith("_")):
            yield name, member
