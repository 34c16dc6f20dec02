"""Loads the pickles that _host_pickler.py writes, in a job or in the client.

Functions and classes that cannot be imported, such as the script's, travel by value. A job
defines them in its `__main__`, so they can be found by name as in the script. When one comes back
in a result, the client's own object takes its place, and is left unchanged.
"""

from __future__ import annotations

import _thread
import builtins
import io
import marshal
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, MutableMapping
    from pickle import Pickler, Unpickler
    from types import CellType, FunctionType
    from typing import IO, Any

    from ._host_records import Classes
else:
    from _pickle import Pickler, Unpickler

    FunctionType = type(lambda: None)
    CellType = type((lambda value: lambda: value)(None).__closure__[0])

PROTOCOL = 5
# Types of the standard library that cloudpickle leaves to `pickle`, by module.
_PLAIN_TYPES = {
    "builtins": ("complex", "range", "slice", "int", "float", "str", "list", "dict", "set"),
    "collections": ("Counter", "OrderedDict", "defaultdict", "deque"),
    "datetime": ("date", "datetime", "time", "timedelta", "timezone"),
    "decimal": ("Decimal",),
    "fractions": ("Fraction",),
    "pathlib": ("PosixPath", "PurePosixPath"),
}


def find_in_script(name: str) -> Any:
    """Returns what `__main__` has under a qualified name, or None."""
    found: Any = sys.modules.get("__main__") if name else None
    for part in name.split("."):
        found = getattr(found, "__dict__", {}).get(part)
    return found


class Scope:
    """The classes that have travelled by value, to or from one call or the client."""

    def __init__(self, in_job: bool) -> None:
        self.in_job = in_job
        self.classes: MutableMapping[str, type] = {}  # by token
        self.tokens: MutableMapping[type, str] = {}
        # In a job: by ID, the classes and functions that have a name in the client's script.
        self.names: dict[int, tuple[str, object]] = {}
        self.lock = _thread.RLock()

    def find(self, token: str, name: str) -> type | None:
        """Tokens last for one run of the script. After a restart, only the name matches."""
        found = self.classes.get(token)
        if found is None:
            found = find_in_script(name)
            if not isinstance(found, type) or found.__module__ != "__main__":
                return None
        return found

    def add(self, token: str, cls: type) -> None:
        self.classes[token] = cls
        self.tokens[cls] = token


class Loader:
    """Pickles call the methods after `load`. Their names and arguments are a stored format.

    `read_input` is given for the pickles of a call. It returns the value of a future.
    """

    def __init__(
        self, scope: Scope, classes: Classes, read_input: Callable[[str], Any] | None = None
    ) -> None:
        self._scope = scope
        self._classes = classes
        self._read_input = read_input
        self._unfilled: set[int] = set()
        self._alias_variables: dict[int, dict[str, Any]] = {}  # by the ID of an unfilled alias

    def load(self, file: IO[bytes]) -> Any:
        unpickler = _Unpickler(file)
        unpickler.loader = self
        return unpickler.load()

    def input(self, key: str) -> Any:
        assert self._read_input is not None
        return self._read_input(key)

    def module(self, name: str) -> Any:
        __import__(name)
        return sys.modules[name]

    def listed_class(self, token: str) -> Any:
        name, definition = self._classes[token]
        with self._scope.lock:
            found = self._scope.find(token, name)
            return self.load(io.BytesIO(definition)) if found is None else found

    def make_class(self, token: str, name: str, make: Callable[..., type], args: Any) -> type:
        cls = self._scope.find(token, name)
        if cls is None:
            cls = make(*args)
            self._scope.add(token, cls)
            self._unfilled.add(id(cls))
            self._name(name, cls, define=True)
        return cls

    def fill_class(self, cls: type, state: Any) -> None:
        if self._claim(cls):
            qualname, fill, members = state
            fill(cls, members)
            cls.__qualname__ = qualname

    def make_enum(self, meta: Any, name: str, bases: Any, base: Any, members: Any) -> Any:
        """`members` has the value of each name, and the arguments of `base.__new__`."""

        def new(cls: type, member: str) -> Any:
            value, args = members[member]
            made = base.__new__(cls, *args)
            if "__init__" in vars(base):  # such as a dict
                base.__init__(made, *args)
            vars(made)["_value_"] = value
            return made

        namespace = meta.__prepare__(name, bases)
        namespace["__new__"], namespace["__init__"] = new, lambda *_: None
        for member in members:
            namespace[member] = member
        cls = meta.__new__(meta, name, bases, namespace)
        del cls.__init__, cls.__new_member__
        return cls

    def fill_enum(self, cls: Any, state: Any) -> None:
        fill, class_state, attributes = state
        fill(cls, class_state)
        for name, (values, fields) in attributes.items():
            _set_attributes(cls.__members__[name], values, fields)

    def instance(self, base: Any, cls: type, args: Any) -> Any:
        return base.__new__(cls, *args)

    def fill_exception(self, error: BaseException, state: Any) -> None:
        args, attributes, fields = state
        vars(BaseException)["args"].__set__(error, args)
        _set_attributes(error, attributes, fields)

    def make_function(
        self, name: str, marshalled: bytes, variables: dict[str, Any], in_script: bool
    ) -> Any:
        code = marshal.loads(marshalled)
        found = find_in_script(name)
        if isinstance(found, FunctionType) and found.__code__ == code:
            return found
        if in_script and self._read_input is not None:
            script = vars(sys.modules["__main__"])
            script.update(variables)  # such as __file__
            variables = script
        variables.setdefault("__builtins__", builtins)
        cells = tuple(CellType() for _ in code.co_freevars)
        function = FunctionType(code, variables, None, None, cells)
        self._unfilled.add(id(function))
        self._name(name, function, define=self._read_input is not None)
        return function

    def fill_function(self, function: Any, state: Any) -> None:
        if not self._claim(function):
            return
        attributes, slots, variables, cells, _submodules = state
        vars(function).update(attributes)
        for name, value in slots.items():
            setattr(function, name, value)
        for name, value in variables.items():
            function.__globals__.setdefault(name, value)
        for position, value in cells.items():
            function.__closure__[position].cell_contents = value

    def wrapper(self, name: str, wrap: Callable[..., Any], args: Any) -> Any:
        """Returns the script's object of this name, or else builds it with `wrap`."""
        found = find_in_script(name)
        if found is None:
            found = wrap(*args)
            self._name(name, found, define=self._read_input is not None)
        return found

    def cached(self, function: Any, parameters: dict[str, Any]) -> Any:
        import functools

        return functools.lru_cache(**parameters)(function)

    def dispatcher(self, function: Any, registry: dict[type, Any]) -> Any:
        made = self.module("functools").singledispatch(function)
        for cls, implementation in registry.items():
            made.register(cls, implementation)
        return made

    def new_type(self, name: str, supertype: Any) -> Any:
        made = self.module("typing").NewType(name, supertype)
        made.__module__ = "__main__"
        return made

    def sentinel(self, name: str, module: str, text: str) -> Any:
        made = vars(builtins)["sentinel"](name, repr=text)
        made.__module__ = module
        return made

    def type_alias(self, name: str, module: str, parameters: list[str]) -> Any:
        """Only the `type` statement makes an alias whose value can contain the alias itself."""
        variables: dict[str, Any] = {"__name__": module}
        listed = f"[{', '.join(parameters)}]" if parameters else ""
        exec(f"type {name}{listed} = __value__", variables)
        self._alias_variables[id(variables[name])] = variables
        return variables[name]

    def fill_type_alias(self, alias: Any, values: list[Any]) -> None:
        variables = self._alias_variables.pop(id(alias), {})
        for value in values:
            variables["__value__"] = value

    def _name(self, name: str, made: object, define: bool) -> None:
        if self._scope.in_job and name:
            self._scope.names[id(made)] = name, made
            if define and "." not in name:
                vars(sys.modules["__main__"]).setdefault(name, made)

    def _claim(self, made: object) -> bool:
        unfilled = id(made) in self._unfilled
        self._unfilled.discard(id(made))
        return unfilled


def _set_attributes(made: object, attributes: dict[str, Any], fields: Any) -> None:
    """Bypasses `__setattr__`, which a frozen class has."""
    for name, value in attributes.items():
        slot = getattr(type(made), name, None)
        if type(slot).__name__ == "member_descriptor":  # before 0.8, a job's class lost its slots
            slot.__set__(made, value)  # type: ignore[union-attr]
        else:
            vars(made)[name] = value
    for owner, name, value in fields:
        if name not in vars(owner):  # an enumeration that travels by value loses its slots
            vars(made)[name] = value
        elif value is not None or "__slots__" in vars(owner):  # None stands for an empty C field
            try:
                vars(owner)[name].__set__(made, value)
            except AttributeError:  # it is read-only, so `__new__` has set it
                continue


class _Unpickler(Unpickler):
    loader: Loader

    def find_class(self, module: str, name: str) -> Any:
        if name.startswith("Loader.") and module.endswith("._host_loader"):
            return getattr(self.loader, name.removeprefix("Loader."))
        return super().find_class(module, name)


class Parts(list):  # type: ignore[type-arg]
    """A file for a pickler. It refers to large buffers instead of copying them."""

    def write(self, data: Any) -> None:
        self.append(data if isinstance(data, (bytes, bytearray)) else data.raw())


class _NotPlain(Exception):
    pass


class _PlainPickler(Pickler):
    def reducer_override(self, value: object) -> Any:
        cls: Any = value if issubclass(type(value), type) else type(value)
        module, name = str(getattr(cls, "__module__", "")).partition(".")[0], cls.__name__
        listed = name in _PLAIN_TYPES.get(module, ())
        if listed and getattr(sys.modules.get(module), name, None) is cls:
            return NotImplemented
        raise _NotPlain


def dump_plain(value: object) -> Parts | None:
    """Pickles common types without cloudpickle, whose import takes longer than Python's start."""
    parts = Parts()
    try:
        _PlainPickler(parts, PROTOCOL).dump(value)
    except _NotPlain:
        return None
    return parts
