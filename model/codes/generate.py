"""Turns the table of codes into C++: generate.py OUTPUT_FOLDER PART.toml...

Writes PART.h for each part, and rows.cc. A header holds only names, so rewording a text
recompiles only rows.cc.
"""

import json
import re
import sys
import tomllib
from dataclasses import dataclass, field
from pathlib import Path

# By a row's status: its C constant, retry class, HTTP status, and the exit code of xce.
STATUSES = {
    "": ("0", "never", 200, 0),
    "redirect": ("E_XCE_REDIRECT", "soon", 503, 5),
    "nomaster": ("E_XCE_NOMASTER", "soon", 503, 5),
    "standby": ("E_XCE_STANDBY", "soon", 503, 5),
    "not_ready": ("E_XCE_NOT_READY", "soon", 503, 5),
    "outcome_unknown": ("E_XCE_OUTCOME_UNKNOWN", "check", 504, 6),
    "dup_job": ("E_XCE_DUP_JOB", "never", 409, 1),
    "auth": ("E_XCE_AUTH", "never", 401, 4),
    "perm": ("E_XCE_PERM", "never", 403, 4),
    "invalid": ("E_XCE_INVALID", "never", 400, 1),
    "noent": ("E_XCE_NOENT", "never", 404, 3),
    "stale": ("E_XCE_STALE", "later", 409, 1),
    "busy": ("E_XCE_BUSY", "later", 429, 1),
    "forked": ("E_XCE_FORKED", "never", 500, 1),
    "einval": ("EINVAL", "never", 400, 1),
    "e2big": ("E2BIG", "never", 413, 1),
    "emsgsize": ("EMSGSIZE", "never", 413, 1),
    "ecanceled": ("ECANCELED", "later", 503, 130),
    "etimedout": ("ETIMEDOUT", "later", 503, 5),
    "econnrefused": ("ECONNREFUSED", "later", 503, 5),
    "eio": ("EIO", "never", 502, 1),
    "eproto": ("EPROTO", "never", 502, 1),
    "edeadlk": ("EDEADLK", "never", 502, 1),
    "eilseq": ("EILSEQ", "never", 502, 1),
    "enodata": ("ENODATA", "never", 502, 1),
    "enoent": ("ENOENT", "never", 502, 1),
    "enomem": ("ENOMEM", "never", 502, 1),
    "erange": ("ERANGE", "never", 502, 1),
}
RETRY_CLASSES = ("never", "soon", "later", "check")
NAME = re.compile(r"[a-z][a-z0-9_]{0,63}")
PLACEHOLDER = re.compile(r"\{([a-z][a-z0-9_]*)\}")
MAX_ARGUMENTS = 16
OVERSIZED = "oversized"
# Declared beside the wordings that have that argument, and defined in code.cc.
RETRY_CLASS_OF = "namespace xce { Retry retry_class_of(const CodedText& value, Retry if_unknown); }"


@dataclass
class Row:
    name: str
    text: str
    arguments: list[str] = field(default_factory=list)
    status: str = ""
    why: str = "none"
    retry: str = ""
    slurm: str = ""
    same_as: str = ""  # the code of which this row is another wording
    oversized: bool = False  # the code has the optional last argument of that name


def camel(name: str) -> str:
    return "k" + "".join(word.capitalize() for word in name.split("_"))


def all_arguments(row: Row) -> list[str]:
    return [*row.arguments, OVERSIZED] if row.oversized else row.arguments


def fault_of(row: Row) -> str:
    if not all(NAME.fullmatch(name) for name in [row.name, *row.arguments]):
        return "names must have 1 to 64 lower-case letters, digits and underscores"
    names = all_arguments(row)
    if len(names) > MAX_ARGUMENTS or len(set(names)) != len(names):
        return f"it needs at most {MAX_ARGUMENTS} arguments, with different names"
    if unknown := set(PLACEHOLDER.findall(row.text)) - set(row.arguments):
        return f"the text uses {sorted(unknown)}, which are not among its arguments"
    if row.status not in STATUSES:
        return f"unknown status '{row.status}'"
    if row.retry and row.retry not in RETRY_CLASSES:
        return f"unknown retry class '{row.retry}'"
    return ""


def read_part(path: Path) -> list[Row]:
    rows = []
    for name, keys in tomllib.loads(path.read_text(encoding="utf-8")).items():
        try:
            rows.append(Row(name, **keys))
        except TypeError as error:
            sys.exit(f"{path}: {name}: {error}")
    return rows


def resolve(row: Row, table: dict[str, Row]) -> None:
    """Checks a row. Another wording of a code gets that code's arguments."""
    if row.same_as:
        code = table.get(row.same_as)
        if code is None or code.same_as or row != Row(row.name, row.text, same_as=row.same_as):
            sys.exit(f"{row.name}: same_as must name a code, and the only other key must be text")
        is_oversized = code.oversized and OVERSIZED in PLACEHOLDER.findall(row.text)
        row.arguments = all_arguments(code) if is_oversized else code.arguments
    if fault := fault_of(row):
        sys.exit(f"{row.name}: {fault}")


def constant(row: Row) -> str:
    start = f"inline constexpr Code<{len(row.arguments)}> {camel(row.name)}"
    if not row.same_as:
        return f'{start}{{"{row.name}"}};'
    return (
        f'extern const char text_of_{row.name}[];\n{start}{{"{row.same_as}", text_of_{row.name}}};'
    )


def header(rows: list[Row]) -> str:
    constants = map(constant, rows)
    has_oversized = any(OVERSIZED in row.arguments for row in rows)
    return "\n".join(
        [
            "#pragma once",
            '#include "model/codes/code.h"',
            "namespace xce::code {",
            *constants,
            "}",
            *([RETRY_CLASS_OF] if has_oversized else []),
            "",
        ]
    )


def initializer(row: Row) -> str:
    status, retry, http_status, exit_code = STATUSES[row.status]
    name, arguments, text, slurm = (
        json.dumps(text, ensure_ascii=False)
        for text in (row.name, " ".join(all_arguments(row)), row.text, row.slurm)
    )
    enums = f"Why::{camel(row.why)}, Retry::{camel(row.retry or retry)}"
    classes = f"{status}, {enums}, {http_status}, {exit_code}"
    return f"    {{{name}, {arguments}, {text}, {classes}, {slurm}}},"


def source(rows: list[Row]) -> str:
    includes = [
        "#include <cerrno>",
        '#include "model/codes/code.h"',
        '#include "xce/errnox.h"',
    ]
    start = [
        "absl::Span<const xce::CodeRow> xce::code_rows() {",
        "  static constexpr CodeRow kRows[] = {",
    ]
    codes = [initializer(row) for row in rows if not row.same_as]
    wordings = [
        f"extern const char text_of_{row.name}[] = {json.dumps(row.text, ensure_ascii=False)};"
        for row in rows
        if row.same_as
    ]
    end = ["  };", "  return kRows;", "}", "namespace xce::code {", *wordings, "}", ""]
    return "\n".join([*includes, *start, *codes, *end])


def main() -> None:
    folder, table = Path(sys.argv[1]), dict[str, Row]()
    parts = {path: read_part(path) for path in map(Path, sys.argv[2:])}
    for path, rows in parts.items():
        for row in rows:
            if table.setdefault(row.name, row) is not row:
                sys.exit(f"{path}: {row.name} is also defined in another part")
    for row in table.values():
        resolve(row, table)
    for path, rows in parts.items():
        (folder / f"{path.stem}.h").write_text(header(rows), encoding="utf-8")
    (folder / "rows.cc").write_text(
        source([table[name] for name in sorted(table)]), encoding="utf-8"
    )


if __name__ == "__main__":
    main()
