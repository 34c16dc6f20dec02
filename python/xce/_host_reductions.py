"""Takes apart the objects that cloudpickle would lose or change. `Loader` rebuilds them.

Neither an exception nor a member of an enumeration is rebuilt with its class's constructor,
because nothing records the arguments that the constructor had.
"""

from __future__ import annotations

import builtins
import contextlib
import copy
import dis
import enum
import sys
import types
import typing
from collections.abc import Iterator
from typing import Any

from ._host_loader import Loader

TYPE_ALIAS: Any = getattr(typing, "TypeAliasType", None)  # from Python 3.12
_PREFIXES = {"ParamSpec": "**", "TypeVarTuple": "*"}  # of type parameters, by their class
_GROUP: Any = getattr(builtins, "BaseExceptionGroup", ())  # from Python 3.11
SENTINEL: Any = getattr(builtins, "sentinel", None)  # from Python 3.15
_LAZY_IMPORT: Any = getattr(types, "LazyImportType", None)  # likewise
_LAZY_ANNOTATIONS = sys.version_info >= (3, 14)


def exception(error: BaseException) -> Any:
    """Returns None if the usual reduction is right, or if the class has its own."""
    cls = type(error)
    own_pickling = _is_in_python(cls, "__reduce__", "__reduce_ex__", "__setstate__")
    if own_pickling or not _is_in_python(cls, "__new__", "__init__"):
        return None
    args = (error.message, error.exceptions) if isinstance(error, _GROUP) else error.args
    state = error.args, vars(error), _fields(error)
    return Loader.instance, (_native_base(cls), cls, args), state, None, None, Loader.fill_exception


def enumeration(cls: Any, fill: Any, state: Any) -> tuple[Any, Any, Any, Any]:
    """Returns replacements for cloudpickle's `make`, `args`, `fill` and `state` of a class."""
    base = _native_base(cls._member_type_)
    members = {name: (m._value_, _new_arguments(base, m)) for name, m in cls.__members__.items()}
    attributes = {
        name: ({k: v for k, v in vars(member).items() if not k[0] == k[-1] == "_"}, _fields(member))
        for name, member in cls.__members__.items()
    }
    rest = {name: value for name, value in state[0].items() if name not in members}
    args = type(cls), cls.__name__, cls.__bases__, base, members
    return Loader.make_enum, args, Loader.fill_enum, (fill, (rest, state[1]), attributes)


def type_alias(alias: Any, name: str) -> Any:
    """`name` is the alias's name in the script, or empty."""
    parameters = [_PREFIXES.get(type(p).__name__, "") + p.__name__ for p in alias.__type_params__]
    try:
        value = [alias.__value__]
    except NameError:  # it names something that only a type checker imports
        value = []
    args = name, Loader.type_alias, (alias.__name__, alias.__module__, parameters)
    return Loader.wrapper, args, value, None, None, Loader.fill_type_alias


def type_variable(value: Any) -> Any:
    """Returns None unless `value` is a ParamSpec or a TypeVarTuple that cannot be imported."""
    kind = type(value)
    if kind.__module__ != "typing" or kind.__name__ not in _PREFIXES or is_importable(value):
        return None
    return kind, (value.__name__,)


def is_importable(value: Any) -> bool:
    """Whether a job finds an alias, a sentinel or a type variable by its module and name."""
    module = None if value.__module__ == "__main__" else sys.modules.get(value.__module__)
    return getattr(module, value.__name__, None) is value


def is_sent_by_value(value: Any) -> bool:
    """Whether `value` cannot be imported by its name, which a wrapper may have copied."""
    found: object = None if value.__module__ == "__main__" else sys.modules.get(value.__module__)
    for name in getattr(value, "__qualname__", "").split("."):
        found = getattr(found, name, None)
    return found is not value


def resolve_lazy_imports(function: types.FunctionType) -> None:
    """Imports what a function that travels by value uses through `lazy import`."""
    if _LAZY_IMPORT is None or not is_sent_by_value(function):
        return
    variables = function.__globals__
    for name, *attributes in _dotted_names(function.__code__):
        if type(variables.get(name)) is _LAZY_IMPORT:
            variables[name] = variables[name].resolve()
        value = variables.get(name)
        for attribute in attributes:  # `lazy import a.b` loads b only at this point
            value = getattr(value, attribute, None) if type(value) is types.ModuleType else None


def _dotted_names(code: types.CodeType) -> Iterator[list[str]]:
    """Yields each use of a global variable, with the attributes that follow it."""
    parts: list[str] = []
    for step in dis.get_instructions(code):
        if parts and step.opname not in ("LOAD_ATTR", "EXTENDED_ARG"):
            yield parts
            parts = []
        if step.opname in ("LOAD_GLOBAL", "LOAD_NAME") or (parts and step.opname == "LOAD_ATTR"):
            parts.append(step.argval)
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from _dotted_names(constant)


def with_annotations_as_text(function: types.FunctionType) -> types.FunctionType:
    """Copies a function whose annotations name something that is not defined."""
    copied = types.FunctionType(
        function.__code__, function.__globals__, None, function.__defaults__, function.__closure__
    )
    for name in ("__name__", "__qualname__", "__module__", "__doc__", "__kwdefaults__", "__dict__"):
        setattr(copied, name, copy.copy(getattr(function, name)))
    copied.__annotations__ = _annotations(function)
    return copied


def lazy_annotations(cls: type) -> dict[str, Any]:
    """Returns the member that holds a class's annotations, where cloudpickle would drop them."""
    if _LAZY_ANNOTATIONS and vars(cls).get("__annotate_func__"):
        return {"__annotations__": _annotations(cls)}
    return {}


def _annotations(owner: Any) -> dict[str, Any]:
    library: Any = __import__("annotationlib")
    try:
        return dict(library.get_annotations(owner))
    except Exception:  # evaluating an annotation can raise anything
        return dict(library.get_annotations(owner, format=library.Format.STRING))


def _fields(value: object) -> list[tuple[type, str, object]]:
    """Returns the owner, name and value of each slot, and of built-in fields such as `errno`."""
    fields = []
    for owner in type(value).__mro__:
        for name, field in vars(owner).items():
            searched = (owner, name) == (AttributeError, "obj")  # which `pickle` leaves out too
            if isinstance(field, types.MemberDescriptorType) and name[:2] != "__" and not searched:
                with contextlib.suppress(AttributeError):
                    fields.append((owner, name, field.__get__(value)))
    return fields


def _is_in_python(cls: type, *methods: str) -> bool:
    return any(isinstance(getattr(cls, name, None), types.FunctionType) for name in methods)


def _native_base(cls: Any) -> Any:
    """Returns the class, written in C, whose `__new__` allocates the instances of `cls`."""
    while not isinstance(vars(cls).get("__new__"), types.BuiltinFunctionType):
        cls = cls.__base__
    return cls


def _new_arguments(base: Any, member: enum.Enum) -> tuple[Any, ...]:
    if base is object:
        return ()
    if hasattr(base, "__getnewargs__"):
        return tuple(base.__getnewargs__(member))
    return tuple(base.__reduce__(member)[1]) if "__reduce__" in vars(base) else (base(member),)
