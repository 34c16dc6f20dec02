"""Reads the output of `capnp compile -ocapnp`, which has one declaration per line."""

import re
from dataclasses import dataclass

_TEXT = r'"((?:\\.|[^"\\])*)"'
_ANNOTATIONS = r'(?P<annotations>(?:"(?:\\.|[^"\\])*"|[^;{"])*)'
_ANNOTATION = re.compile(rf"\$(\w+)\((?:{_TEXT}|(\d+)|void)\)")
_BLOCK = re.compile(
    rf"^(?P<kind>struct|enum) (?P<name>\w+) @\w+{_ANNOTATIONS}\{{(?P<body>.*?)^\}}", re.M | re.S
)
_FIELD = re.compile(
    r"^ +(?P<name>\w+) @\d+(?: :(?P<lists>(?:List\()*)(?P<type>[\w.]+)\)*)?"
    rf"(?: = (?P<default>-?\w+))?{_ANNOTATIONS};",
    re.M,
)


def snake_case(name: str) -> str:
    """Returns time_limit_s for timeLimitS, and job_spec for JobSpec."""
    return re.sub("(?<=.)([A-Z])", r"_\1", name).lower()


def capitalized(name: str) -> str:
    """Returns TimeLimitS for timeLimitS."""
    return name[0].upper() + name[1:]


@dataclass(frozen=True)
class Field:
    """A field of a struct, or a value of an enum. The type of a list is that of its items.

    The texts of annotations keep their escapes, which are those of C.
    """

    name: str
    type: str
    is_list: bool
    default: str
    annotations: dict[str, str]

    @property
    def member(self) -> str:
        """Its name in the C++ struct."""
        return self.annotations.get("cxxName", snake_case(self.name))


@dataclass(frozen=True)
class Type:
    """A struct or an enum, with its fields in the order in which they are written."""

    name: str
    is_enum: bool
    annotations: dict[str, str]
    fields: list[Field]

    @property
    def cxx_name(self) -> str:
        """Its name in C++."""
        return self.annotations.get("cxxName", self.name)


Schema = dict[str, Type]


def _annotations(match: re.Match[str]) -> dict[str, str]:
    found = _ANNOTATION.findall(match["annotations"])
    return {name: text or number for name, text, number in found}


def _field(match: re.Match[str]) -> Field:
    kind, default = match["type"] or "", match["default"] or ""
    return Field(match["name"], kind, bool(match["lists"]), default, _annotations(match))


def parse(text: str) -> Schema:
    """Returns the structs and enums by name."""
    return {
        block["name"]: Type(
            block["name"],
            block["kind"] == "enum",
            _annotations(block),
            [_field(field) for field in _FIELD.finditer(block["body"])],
        )
        for block in _BLOCK.finditer(text)
    }
