"""Turns help texts, OpenAPI, source files and metrics into Markdown for the manual. No I/O."""

import ast
import re
import textwrap
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

Json = Mapping[str, Any]

GENERATED = re.compile(
    r"^<!-- generated: (\S+) -->\n(.*?)^<!-- end of generated text -->$", re.M | re.S
)
_OPTION = re.compile(r"^  (-\S+?)(?:=(\S+))?(?: (\S.*?))?(?:  +(.*))?$", re.M)
_DECLARATION = re.compile(
    r"^/\* -+ (?P<section>[^\n]*?) -+ \*/"
    r"|^(?:(?P<comment>/\*(?:(?!\*/).)*\*/)\n)?"
    r"(?P<code>XCE_API [^;]*|typedef [^;{\n]*\(\*[^;]*);",
    re.M | re.S,
)
# Code that is already marked or quoted, or else a C name to mark.
_C_NAME = re.compile(
    r"""(`[^`]*`|"[^"]*")|((?:\b(?:xce|xcecli|XCE|E_XCE|N_MAX)_|-E(?=[A-Z_]))[\w*]*|\bNULL\b)"""
)
_REQUIREMENT = re.compile(r"\b[AL]\d+(\.\d+)?\b")
# Groups of options with more lines than this are printed only for their first command.
_SHORT_GROUP_LINES = 4


def fill(page: str, sections: Mapping[str, str]) -> str:
    """Returns the page with the text of `sections` between its markers."""
    return GENERATED.sub(
        lambda old: (
            f"<!-- generated: {old[1]} -->\n\n{sections[old[1]].strip()}\n\n"
            "<!-- end of generated text -->"
        ),
        page,
    )


def _escaped(text: str) -> str:
    """Keeps what Markdown would interpret outside code, such as the * of a pointer."""
    parts = " ".join(text.split()).split("`")
    parts[::2] = [re.sub(r"([*\[\]])", r"\\\1", part).replace("<", "&lt;") for part in parts[::2]]
    return "`".join(parts)


def _cell(text: str) -> str:
    return _escaped(text).replace("|", "\\|")


def _table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = [f"| {' | '.join(map(_cell, row))} |" for row in (header, *rows)]
    lines.insert(1, "|---" * len(header) + "|")
    return "\n".join(lines) + "\n"


def _spans(names: Iterable[str]) -> str:
    return ", ".join(f"`{name}`" for name in names)


def commands(helps: Mapping[str, str]) -> str:
    """Returns a section for the help of each command, such as "xce queue add"."""
    first_with: dict[str, str] = {}
    out = []
    for command, text in helps.items():
        shown = text
        if " " in command:
            shown = re.sub(r"^(  -h,--help .*|Common options: .*)\n?", "", shown, flags=re.M)
        groups = []
        for group in re.split(r"\n{2,}", shown.strip()):
            title, *lines = group.split("\n")
            first = first_with.setdefault(group, command)
            if first != command and len(lines) > _SHORT_GROUP_LINES:
                groups.append(f"{title} as for '{first}'")
            elif title != "Options:" or lines:
                groups.append(group)
        body = "\n\n".join(groups)
        out.append(f"{'#' * max(2, len(command.split()))} {command}\n\n```text\n{body}\n```\n")
    return "\n".join(out)


def _flag_rows(text: str) -> Iterator[Sequence[str]]:
    # A description starts in column 30, even after only one space, or else on the next line.
    spaced = re.sub(r"^(  -.{25}\S )(?=\S.*\n(?! {15}))", r"\1 ", text, flags=re.M)
    for flags, bare_default, kind, meaning in _OPTION.findall(re.sub(r"\n {15,}", "  ", spaced)):
        if flags in {"-h,--help", "--help", "--version"}:
            continue
        value, _, default = re.split(r" ?(?:\(Env:|Needs:|Excludes:)", kind)[0].partition("=")
        facts = [re.sub(r"(?<!\.)\.$", "", meaning)]
        if choices := re.search(r"\{(.*)\}", value):
            facts.append(f"One of {_spans(choices[1].split(','))}")
        if bounds := re.search(r"\[(\d+) - (\d+)\]", value):
            facts.append(f"From {bounds[1]} to {bounds[2]}")
        if variable := re.search(r"\(Env:(\w+)\)", kind):
            facts.append(f"Variable: `{variable[1]}`")
        value = re.sub(r"^(U?INT|TEXT):.*", r"\1", value)
        names = flags.replace("{false}", "").replace(",", ", ")
        default = default or bare_default
        yield f"`{f'{names} {value}'.strip()}`", default and f"`{default}`", ". ".join(facts)


def settings(helps: Mapping[str, str]) -> str:
    """Returns a table of flags for the help of each daemon."""
    return "\n".join(
        f"## {daemon}\n\n{_table(('Flag', 'Default', 'Meaning'), _flag_rows(text))}"
        for daemon, text in helps.items()
    )


def record_settings(keys: Json) -> str:
    """Returns a table for each kind of record in the output of `xce config keys --json`."""

    def cells(row: Json) -> Sequence[str]:
        option = row["option"] and f"`{row['option']}`"
        return f"`{row['key']}`", row["value"], option, f"`{row['json']}`", row["meaning"]

    header = ("Key", "Value", "Option", "JSON", "Meaning")
    return "\n".join(
        f"## `{table['table']}`\n\n{_table(header, map(cells, table['keys']))}"
        for table in keys["tables"]
    )


def rights(listed: Json) -> str:
    """Returns the output of `xce role rights --json` as a table."""
    roles = ("user", "coordinator", "operator", "administrator")
    words = {"none": "No", "own": "Own", "account": "Account", "all": "All"}
    rows = (
        (row["action"][0].upper() + row["action"][1:], *(words[row[role]] for role in roles))
        for row in listed["rights"]
    )
    return _table(("Right", *map(str.capitalize, roles)), rows)


def provider_settings(source: str) -> str:
    """Returns a table of the `SETTINGS` in a provider's source."""
    [described] = (
        ast.literal_eval(node.value)
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.AnnAssign) and node.value and ast.unparse(node.target) == "SETTINGS"
    )
    return _table(("Setting", "Meaning"), ((f"`{name}`", text) for name, text in described.items()))


def _type(schema: Json) -> str:
    if "$ref" in schema:
        return str(schema["$ref"]).rpartition("/")[2]
    if choices := schema.get("oneOf") or schema.get("anyOf"):
        return " or ".join(map(_type, choices))
    kinds = schema.get("type", "any")
    kind, *others = [kinds] if isinstance(kinds, str) else kinds
    if "enum" in schema:
        kind = _spans(value or '""' for value in schema["enum"] if value is not None)
    elif schema.get("format") == "date-time":
        kind = "time"
    elif "items" in schema:
        kind = f"list of {_type(schema['items'])}"
    elif isinstance(schema.get("additionalProperties"), dict):
        kind = f"map of {_type(schema['additionalProperties'])}"
    return " or ".join([kind, *others])


def _field_rows(schema: Json, prefix: str = "") -> Iterator[tuple[str, str, str]]:
    for name, field in sorted(schema.get("properties", {}).items()):
        yield f"`{prefix}{name}`", _type(field), field.get("description", "")
        yield from _field_rows(field, f"{prefix}{name}.")
        yield from _field_rows(field.get("items", {}), f"{prefix}{name}[].")


def objects(openapi: Json, bases: Mapping[str, str]) -> str:
    """Returns a table of fields per object. Those that equal its base's are only named."""
    rows = {
        name: list(_field_rows(each)) for name, each in openapi["components"]["schemas"].items()
    }
    out = []
    for name in sorted(rows):
        inherited = rows[bases[name]] if name in bases else []
        out.append(f"### {name}\n")
        if rows[name] == inherited:
            out.append(f"The fields of [{bases[name]}](#{bases[name].lower()}).\n")
            continue
        if shared := [row[0] for row in rows[name] if row in inherited and "." not in row[0]]:
            sentence = f"As in [{bases[name]}](#{bases[name].lower()}): {', '.join(shared)}."
            out.append(textwrap.fill(sentence, 100) + "\n")
        if own := [row for row in rows[name] if row not in inherited]:
            out.append(_table(("Field", "Type", "Meaning"), own))
    return "\n".join(out)


def _body(message: Json) -> str:
    schema = message.get("content", {}).get("application/json", {}).get("schema", {})
    if "$ref" in schema:
        return _type(schema)
    return ", ".join(f"{name} ({kind})" for name, kind, _ in _field_rows(schema))


def operations(openapi: Json) -> str:
    """Returns two tables per tag: its operations, and their query parameters."""
    by_tag: dict[str, list[Sequence[str]]] = {}
    parameters: dict[str, set[tuple[str, str, str]]] = {}
    for path, methods in sorted(openapi["paths"].items()):
        for method, operation in sorted(methods.items()):
            texts = [operation["summary"], operation.get("description")]
            tag, named = operation["tags"][0], []
            for each in operation.get("parameters", []):
                if each["in"] == "query":
                    named.append(each["name"])
                    parameters.setdefault(tag, set()).add(
                        (f"`{each['name']}`", _type(each["schema"]), each.get("description", ""))
                    )
                elif each["in"] == "path" and "enum" in each["schema"]:
                    texts.append(f"`{each['name']}` is one of {_type(each['schema'])}")
            replies = [reply for status, reply in operation["responses"].items() if status < "3"]
            by_tag.setdefault(tag, []).append(
                (
                    f"`{method.upper()} {path}`",
                    ". ".join(text.rstrip(".") for text in texts if text),
                    _spans(named),
                    _body(operation.get("requestBody", {})),
                    next(map(_body, replies), ""),
                )
            )
    header = ("Request", "Action", "Parameters", "Body", "Response")
    out = []
    for tag, rows in sorted(by_tag.items()):
        out.append(f"### Operations on {tag}\n\n{_table(header, rows)}")
        if tag in parameters:
            out.append(_table(("Parameter", "Type", "Meaning"), sorted(parameters[tag])))
    return "\n".join(out)


def _described(code: str, comment: str) -> str:
    text = _C_NAME.sub(lambda name: name[1] or f"`{name[2]}`", comment)
    prose = textwrap.fill(_escaped(text), 100, break_on_hyphens=False, break_long_words=False)
    declaration = re.sub(r"\n +", "\n    ", code)
    return f"```c\n{declaration};\n```\n\n{prose}\n"


def functions(headers: Mapping[str, str]) -> dict[str, str]:
    """Returns the sections "user-functions" and "daemon-functions" for the C headers by name.

    Each exported function and callback needs its own comment. If that starts with "For workers:" or
    the like, it is listed under those words for daemons, and otherwise under its header's section.
    """
    users: dict[str, list[str]] = {}
    daemons: dict[str, list[str]] = {}
    for header, text in headers.items():
        title = header
        for found in _DECLARATION.finditer(text):
            if found["section"]:
                title = found["section"]
                continue
            code = found["code"].removeprefix("XCE_API ")
            comment = " ".join(re.sub(r"^/\*|\*/$|\n \*", " ", found["comment"] or "").split())
            if not comment:
                raise ValueError(f"{header}: no comment describes {code}")
            if requirement := _REQUIREMENT.search(comment):
                raise ValueError(f"{header}: the comment on {code} cites {requirement[0]}")
            if header != "xce/client.h":
                comment += f" Declared in `{header}`."
            if daemon := re.fullmatch(r"(For [\w ]+): (.*)", comment):
                daemons.setdefault(daemon[1], []).append(_described(code, daemon[2]))
            else:
                users.setdefault(title, []).append(_described(code, comment))
    return {
        name: "\n".join(f"### {title}\n\n" + "\n".join(calls) for title, calls in groups)
        for name, groups in (
            ("user-functions", users.items()),
            ("daemon-functions", sorted(daemons.items())),
        )
    }


def metrics(scraped: str) -> str:
    """Returns a table of XCE's metrics in one or more pages of Prometheus's text format."""
    kinds = dict(re.findall(r"^# TYPE (\S+) (\S+)$", scraped, re.M))
    rows = []
    for name, meaning in sorted(set(re.findall(r"^# HELP (xce_\S+) (.*)$", scraped, re.M))):
        samples = "".join(re.findall(rf"^{name}(?:_count)?(\{{.*)$", scraped, re.M))
        labels = sorted(set(re.findall(r'[{,](\w+)="', samples)))
        rows.append((f"`{name}`", kinds[name], _spans(labels), meaning.rstrip(".")))
    return _table(("Metric", "Type", "Labels", "Meaning"), rows)
