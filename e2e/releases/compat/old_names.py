"""Writes a program that uses every name that a release's C headers declare. Pure.

The program is valid C and C++. It compiles only with headers in which each function, member,
enumerator and macro still exists, with its old type or value.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

PROLOGUE = """
#ifdef __cplusplus
#include <type_traits>
#define SAME_TYPE(a, b) static_assert(std::is_same<decltype(a), decltype(b)>::value, #a)
#define SAME_VALUE(a, b) static_assert((a) == (b), #a)
#else
#define SAME_TYPE(a, b) \\
  __extension__ _Static_assert(__builtin_types_compatible_p(__typeof__(a), __typeof__(b)), #a)
#define SAME_VALUE(a, b) __extension__ _Static_assert((a) == (b), #a)
#endif
"""


@dataclass(frozen=True)
class _Member:
    name: str
    is_array: bool


def _members(body: str) -> list[_Member]:
    members = []
    for declaration in body.split(";")[:-1]:
        if callback := re.search(r"\(\*(\w+)\)", declaration):
            members.append(_Member(callback[1], False))
            continue
        for declarator in declaration.split(","):
            name = re.findall(r"\w+", declarator.split("[")[0])[-1]
            members.append(_Member(name, "[" in declarator))
    return members


def _use_struct(name: str, body: str) -> Iterator[str]:
    members = _members(body)
    yield f"struct old_{name} {{{body}}};"
    yield f"void use_{name}(const struct old_{name}* old, {name}* out);"
    yield f"void use_{name}(const struct old_{name}* old, {name}* out) {{"
    for member in members:
        yield f"  SAME_TYPE(old->{member.name}, out->{member.name});"
    scalars = [member.name for member in members if not member.is_array]
    designated = ", ".join(f".{member} = old->{member}" for member in scalars)
    yield f"  const {name} designated = {{{designated}}};"
    yield "  *out = designated;"
    if len(scalars) == len(members):
        yield f"  const {name} positional = {{{', '.join(f'old->{m}' for m in scalars)}}};"
        yield "  *out = positional;"
    yield "}"


def _use_enum(name: str, body: str) -> Iterator[str]:
    yield f"extern {name} use_{name};"
    value = -1
    for enumerator in body.split(","):
        constant, _, given = enumerator.partition("=")
        value = int(given) if given else value + 1
        yield f"SAME_VALUE({constant.strip()}, {value});"


def program(headers: dict[str, str]) -> str:
    """The program for `headers` (file name: text)."""
    text = re.sub(r"/\*.*?\*/", "", "\n".join(headers.values()), flags=re.DOTALL)
    lines = [*(f'#include "xce/{name}"' for name in headers), PROLOGUE]
    for macro in re.findall(r"^#define (\w+)", text, re.MULTILINE):
        lines.append(f"#ifndef {macro}\n#error {macro} is gone\n#endif")
    text = " ".join(re.sub(r"^#(.*\\\n)*.*", "", text, flags=re.MULTILINE).split())
    for kind, body, name in re.findall(r"typedef (struct|enum) \{(.*?)\} (\w+);", text):
        if kind == "enum":
            lines += _use_enum(name, body)
        else:
            lines += _use_struct(name, body)
    for result, name, parameters in re.findall(r"XCE_API ([^;(]*?[ *])(\w+)\(([^;]*)\);", text):
        lines.append(f"{result} (*use_{name})({parameters}) = {name};")
    for result, name, parameters in re.findall(r"typedef (\w+) \(\*(\w+)\)\(([^;]*)\);", text):
        lines.append(f"extern {result} (*old_{name})({parameters});")
        lines.append(f"extern {name} use_{name};\nSAME_TYPE(old_{name}, use_{name});")
    return "\n".join(lines) + "\n"
