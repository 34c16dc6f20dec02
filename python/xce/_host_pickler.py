"""Pickles calls and results for _host_loader.py.

cloudpickle decides what travels by value and takes it apart. The loader puts it together again.
"""

from __future__ import annotations

import enum
import functools
import marshal
import operator
import os
import sys
import types
import typing
from collections.abc import Callable
from typing import Any

import cloudpickle

from . import _host_reductions as reductions
from ._host_loader import PROTOCOL, Loader, Parts, Scope, dump_plain, find_in_script

if typing.TYPE_CHECKING:
    from ._host_records import Classes

_CACHED = type(functools.lru_cache(id))
# All functions that `singledispatch` makes share their code.
DISPATCHER_CODE = typing.cast(types.FunctionType, functools.singledispatch(id)).__code__
_DATACLASS_SENTINELS = ("MISSING", "KW_ONLY", "_FIELD", "_FIELD_CLASSVAR", "_FIELD_INITVAR")


class Dumper:
    """Writes related pickles, and collects what they need.

    `input_key` returns the key of a future that stands for its value, and otherwise None.
    """

    def __init__(
        self, scope: Scope, input_key: Callable[[object], str | None] = lambda _: None
    ) -> None:
        self.scope = scope
        self.input_key = input_key
        self.classes: Classes = {}
        self.codes: dict[int, types.CodeType] = {}  # of the functions that travel by value

    def dump(self, value: object, list_classes: bool = False) -> Parts:
        """With `list_classes`, definitions go to `classes`, so that many pickles share them."""
        parts = dump_plain(value)
        if parts is None:
            parts = Parts()
            _Pickler(parts, self, list_classes).dump(value)
        return parts


class _Pickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    def __init__(self, out: Parts, dumper: Dumper, list_classes: bool) -> None:
        super().__init__(out, protocol=PROTOCOL)
        self._dumper = dumper
        self._list_classes = list_classes
        self._parameters: dict[int, tuple[Any, int]] = {}  # by ID: an alias, and a position in it

    def reducer_override(self, value: Any) -> Any:
        kind = type(value)
        if issubclass(kind, type):
            return self._reduce_class(value)
        if kind is types.FunctionType:
            return self._reduce_function(value)
        if kind is types.ModuleType:
            reduced = self.dispatch_table[kind](value)
            return (Loader.module, reduced[1]) if len(reduced[1]) == 1 else reduced
        if (key := self._dumper.input_key(value)) is not None:
            return Loader.input, (key,)
        if issubclass(kind, BaseException) and kind not in self.dispatch_table:
            return reductions.exception(value) or NotImplemented
        if kind is reductions.TYPE_ALIAS and not reductions.is_importable(value):
            return self._reduce_alias(value)
        if id(value) in self._parameters:
            alias, position = self._parameters[id(value)]
            return operator.getitem, (_TypeParameters(alias), position)
        return _reduce_helper(value, self._dumper.scope) or super().reducer_override(value)

    def _reduce_alias(self, alias: Any) -> Any:
        for position, parameter in enumerate(alias.__type_params__):
            self._parameters[id(parameter)] = alias, position
        return reductions.type_alias(alias, _name_in_script(alias, self._dumper.scope))

    def _reduce_class(self, cls: type) -> Any:
        scope, classes = self._dumper.scope, self._dumper.classes
        if self._list_classes and scope.tokens.get(cls) in classes:
            return Loader.listed_class, (scope.tokens[cls],)
        reduced = super().reducer_override(cls)
        if reduced is NotImplemented or len(reduced) < 6:
            return reduced
        token = scope.tokens.setdefault(cls, os.urandom(12).hex())
        scope.add(token, cls)
        name = _name_in_script(cls, scope)
        if self._list_classes:
            classes[token] = name, b"".join(self._dumper.dump(cls))
            return Loader.listed_class, (token,)
        make, args, members, _, _, fill = reduced
        args = (*args[:-2], None, args[-1])  # without an ID, cloudpickle makes a new class
        if "__slots__" in vars(cls) and not issubclass(cls, enum.Enum):
            # cloudpickle 3 would make a class without slots, whose instances have another state.
            args = (*args[:3], {**args[3], "__slots__": vars(cls)["__slots__"]}, *args[4:])
        if typing.NamedTuple in vars(cls).get("__orig_bases__", ()):  # cloudpickle 2 fails on it
            args = (*args[:2], cls.__bases__, *args[3:])
        # cloudpickle 2 leaves out the module if a base class has the same one.
        members[0].update(reductions.lazy_annotations(cls), __module__=cls.__module__)
        if issubclass(cls, enum.Enum) and cls.__members__:
            make, args, fill, members = reductions.enumeration(cls, fill, members)
        state = cls.__qualname__, fill, members
        return Loader.make_class, (token, name, make, args), state, None, None, Loader.fill_class

    def _reduce_function(self, function: types.FunctionType) -> Any:
        reductions.resolve_lazy_imports(function)
        try:
            reduced = super().reducer_override(function)
        except NameError:  # from Python 3.14, reading the annotations evaluates them
            reduced = super().reducer_override(reductions.with_annotations_as_text(function))
        if reduced is NotImplemented:
            return reduced
        code = function.__code__
        if code is DISPATCHER_CODE:  # its cache cannot be pickled
            name, variables = _name_in_script(function, self._dumper.scope), vars(function)
            registered = variables["__wrapped__"], dict(variables["registry"])
            return Loader.wrapper, (name, Loader.dispatcher, registered)
        self._dumper.codes[id(code)] = code
        attributes, slots = reduced[2]
        del slots["__closure__"]
        variables, submodules = slots.pop("__globals__"), slots.pop("_cloudpickle_submodules")
        in_script = function.__globals__ is getattr(sys.modules.get("__main__"), "__dict__", None)
        args = (
            _name_in_script(function, self._dumper.scope),
            marshal.dumps(code),
            reduced[1][1],
            in_script,
        )
        state = attributes, slots, variables, _cell_values(function), submodules
        return Loader.make_function, args, state, None, None, Loader.fill_function


class _TypeParameters:
    """Is loaded as the type parameters of the rebuilt alias, which its value must refer to."""

    def __init__(self, alias: Any) -> None:
        self._alias = alias

    def __reduce__(self) -> Any:
        return getattr, (self._alias, "__type_params__")


def _name_in_script(value: Any, scope: Scope) -> str:
    if id(value) in scope.names:
        return scope.names[id(value)][0]
    name = str(getattr(value, "__qualname__", getattr(value, "__name__", "")))
    return name if value.__module__ == "__main__" and find_in_script(name) is value else ""


def _cell_values(function: types.FunctionType) -> dict[int, object]:
    values = {}
    for position, cell in enumerate(function.__closure__ or ()):
        try:
            values[position] = cell.cell_contents
        except ValueError:  # the variable has no value yet
            continue
    return values


def _reduce_helper(value: Any, scope: Scope) -> Any:
    """Handles what the standard library's decorators make, where cloudpickle does not."""
    kind = type(value)
    if kind is _CACHED and (
        value.__module__ == "__main__" or "<" in getattr(value, "__qualname__", "<")
    ):
        args: tuple[Any, ...] = value.__wrapped__, value.cache_parameters()
        return Loader.wrapper, (_name_in_script(value, scope), Loader.cached, args)
    if kind is typing.NewType and value.__module__ == "__main__":
        args = value.__name__, value.__supertype__
        return Loader.wrapper, (_name_in_script(value, scope), Loader.new_type, args)
    if kind is reductions.SENTINEL and not reductions.is_importable(value):
        args = value.__name__, value.__module__, repr(value)
        return Loader.wrapper, (_name_in_script(value, scope), Loader.sentinel, args)
    if kind is functools.cached_property:
        return kind, (value.func,), {"attrname": value.attrname}
    if kind.__module__ == "dataclasses":  # a copy of a sentinel would hide the class's fields
        module = sys.modules["dataclasses"]
        for name in _DATACLASS_SENTINELS:
            if getattr(module, name, None) is value:
                return getattr, (module, name)
    if kind is typing.ForwardRef:  # it holds compiled code, and the variables of its owner
        return kind, (value.__forward_arg__,)
    return reductions.type_variable(value)
