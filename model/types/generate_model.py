"""generate_model.py SCHEMA ROOT: writes the C++ model and its JSON rules below the folder ROOT.

SCHEMA is the output of `capnp compile -ocapnp client.capnp`. The annotations are explained at the
top of that file.
"""

import sys
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from schema_text import Field, Schema, Type, capitalized, parse, snake_case

NOTICE = "// Generated from model/schema/client.capnp by model/types/generate_model.py."
NUMBERS = {
    f"{u}Int{bits}": f"{u.lower()}int{bits}_t" for u in ("", "U") for bits in (8, 16, 32, 64)
}
BUILT_IN = {"Bool": "bool", "Text": "std::string", "Data": "std::string", **NUMBERS}
SCALAR_BYTES = {"bool": 1, **{name: int(name.strip("uint_")) // 8 for name in NUMBERS.values()}}
POINTER_BYTES = 8
JSON_ANNOTATIONS = ("description", "json", "jsonName", "jsonMax")


class SchemaError(Exception):
    """The annotations of a field do not describe a member."""


@dataclass(frozen=True)
class Member:
    """A data member of a C++ struct."""

    field: Field
    type: str
    default: str
    scalar_bytes: int  # 0: it is no scalar


@dataclass(frozen=True)
class Struct:
    """A C++ struct, with its members in the order of the schema."""

    name: str
    annotations: dict[str, str]
    members: list[Member]

    @property
    def listed(self) -> list[Member]:
        """The members that generic code encodes, hashes and measures."""
        return [member for member in self.members if "ownCodec" not in member.field.annotations]

    @property
    def list_macro(self) -> str:
        """The name of the macro that lists them."""
        return f"XCE_{snake_case(self.name).upper()}_FIELDS"


def enumerator(value: Field) -> str:
    """Returns kHostLost for hostLost."""
    return value.annotations.get("cxxName", "k" + capitalized(value.name))


def type_of(schema: Schema, owner: Type, field: Field) -> str:
    """Returns the C++ type of a field."""
    if "cxxType" in field.annotations:
        return field.annotations["cxxType"]
    if any(other.name == field.name + "Code" and other.type == "Code" for other in owner.fields):
        return "CodedText"
    if field.type in BUILT_IN:
        name = BUILT_IN[field.type]
    elif (named := schema.get(field.type)) and "model" in named.annotations:
        name = named.cxx_name
    else:
        raise SchemaError(f"{owner.name}.{field.name}: the type {field.type} lacks $model")
    if field.is_list:
        name = f"std::vector<{name}>"
    return f"Rare<{name}>" if "rare" in field.annotations else name


def member_of(schema: Schema, owner: Type, field: Field) -> Member:
    """Returns the member that holds a field."""
    name = type_of(schema, owner, field)
    default = field.annotations.get("cxxDefault", field.default)
    is_enum = field.type in schema and schema[field.type].is_enum and not field.is_list
    if is_enum and default:
        default = f"{name}::k{capitalized(default)}"
    return Member(field, name, default or "{}", 1 if is_enum else SCALAR_BYTES.get(name, 0))


def structs_of(schema: Schema) -> Iterator[Struct]:
    """Yields the C++ structs. A Code is a part of the CodedText beside it."""
    for owner in schema.values():
        if owner.is_enum or "model" not in owner.annotations:
            continue
        parts: dict[str, list[Member]] = {owner.cxx_name: []}
        for field in owner.fields:
            if field.type != "Code" and "noMember" not in field.annotations:
                part = field.annotations.get("memberOf", owner.cxx_name)
                parts.setdefault(part, []).append(member_of(schema, owner, field))
        for name, members in parts.items():
            yield Struct(name, owner.annotations if name == owner.cxx_name else {}, members)


def macro(head: str, lines: Iterable[str]) -> str:
    """Returns the definition of a macro."""
    return " \\\n  ".join([f"#define {head}", *lines]) + "\n"


def is_empty(struct: Struct) -> str:
    """Returns the C++ expression for whether every member has its default."""
    return " && ".join(
        f"{each.field.member} == {each.type}{'{}' if each.default == '{}' else f'({each.default})'}"
        if each.scalar_bytes
        else f"{each.field.member}.empty()"
        for each in struct.members
    )


def declarations(struct: Struct) -> Iterator[str]:
    """Yields what stands inside the struct."""
    out_of_line = "outOfLine" in struct.annotations
    members = struct.members
    if out_of_line:  # It is no aggregate, so its members can be ordered to avoid padding.
        members = sorted(members, key=lambda member: -(member.scalar_bytes or POINTER_BYTES))
    for member in members:
        yield f"{member.type} {member.field.member} = {member.default};"
    if "hasEmpty" in struct.annotations:
        yield "bool empty() const" + (";" if out_of_line else f" {{ return {is_empty(struct)}; }}")
    if out_of_line:
        yield f"XCE_DECLARE_OUT_OF_LINE({struct.name});"


def header(path: str, *parts: str) -> str:
    """Returns a header file."""
    guard = "XCE_" + path.upper().replace("/", "_").replace(".", "_") + "_"
    return "\n".join([NOTICE, f"#ifndef {guard}\n#define {guard}\n", *parts, "#endif\n"])


def enums_header(schema: Schema) -> str:
    """Returns the enums, and the names of their values."""
    parts = [
        "#include <array>\n#include <cstdint>\n\nnamespace xce {\n",
        "template <typename Enum>\ninline constexpr std::array<const char*, 0> kEnumNames = {};\n",
    ]
    for enum in schema.values():
        if not enum.is_enum or "model" not in enum.annotations:
            continue
        values = ", ".join(map(enumerator, enum.fields))
        names = ", ".join(f'"{snake_case(value.name)}"' for value in enum.fields)
        parts.append(f"enum class {enum.cxx_name} : uint8_t {{ {values} }};")
        array = f"std::array<const char*, {len(enum.fields)}> kEnumNames<{enum.cxx_name}>"
        parts.append(f"template <>\ninline constexpr {array} = {{{names}}};\n")
    return header("model/types/enums.h", *parts, "}  // namespace xce\n")


def members_header(structs: list[Struct]) -> str:
    """Returns the macros that declare and list the members of each struct."""
    parts = [
        "#include <cstdint>\n#include <string>\n#include <vector>\n",
        *(f'#include "model/types/{name}.h"' for name in ("enums", "out_of_line", "rare")),
        "\n#define XCE_MEMBERS(Struct) XCE_MEMBERS_OF_##Struct static_assert(true)\n",
    ]
    for struct in structs:
        parts.append(macro(f"XCE_MEMBERS_OF_{struct.name}", declarations(struct)))
        fields = [member.field for member in struct.listed]
        rows = [f"F({field.member}, {capitalized(field.name)})" for field in fields]
        parts.append(macro(f"{struct.list_macro}(F)", rows))
    rows = [f"S({struct.name}, {struct.list_macro})" for struct in structs]
    return header("model/types/members.h", *parts, macro("XCE_GENERATED_STRUCTS(S)", rows))


def members_source(structs: list[Struct]) -> str:
    """Returns the member functions that are compiled once."""
    parts = [NOTICE, '#include "model/types/fields.h"\n', "namespace xce {\n"]
    for struct in structs:
        if "outOfLine" not in struct.annotations:
            continue
        parts.append(f"XCE_DEFINE_OUT_OF_LINE({struct.name});")
        if "hasEmpty" in struct.annotations:
            parts.append(f"bool {struct.name}::empty() const {{ return {is_empty(struct)}; }}")
    return "\n".join([*parts, "\n}  // namespace xce\n"])


def json_rules(structs: list[Struct]) -> str:
    """Returns the rows of the table in model/json/fields.cc."""
    rows = [NOTICE]
    for struct in structs:
        for member in struct.listed:
            words, flags, name, most = (
                member.field.annotations.get(a, "") for a in JSON_ANNOTATIONS
            )
            if words or flags or name or most:
                special = " | ".join("k" + capitalized(flag) for flag in flags.split())
                key = f"{struct.name}.{member.field.member}"
                rows.append(f'{{"{key}", "{words}", {special or 0}, "{name}", {most or 0}}},')
    return "\n".join([*rows, ""])


def descriptions_header(structs: list[Struct]) -> str:
    """Returns a macro for each description."""
    lines = [
        f'#define XCE_DESCRIPTION_{struct.name}_{member.field.member} "{text}"'
        for struct in structs
        for member in struct.members
        if (text := member.field.annotations.get("description"))
    ]
    return header("model/types/descriptions.h", *lines)


def files(schema: Schema) -> dict[str, str]:
    """Returns the contents of each file by its path."""
    structs = list(structs_of(schema))
    return {
        "model/types/enums.h": enums_header(schema),
        "model/types/members.h": members_header(structs),
        "model/types/members.cc": members_source(structs),
        "model/types/descriptions.h": descriptions_header(structs),
        "model/types/json_rules.inc": json_rules(structs),
    }


def main() -> None:
    """Writes the files, or names the field whose annotations are wrong."""
    schema_file, root = map(Path, sys.argv[1:])
    try:
        contents = files(parse(schema_file.read_text()))
    except SchemaError as error:
        sys.exit(f"client.capnp: {error}")
    for path, text in contents.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(text)


if __name__ == "__main__":
    main()
