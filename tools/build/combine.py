"""combine.py HEADER SOURCE... -- UNIT...: concatenates C++ sources into a few translation units.

Most of a file's compile time goes into headers and template instantiations that its neighbours
need too, so they compile several times faster as one unit.

Concatenation must not change what a file means. A file therefore joins a unit only if it uses no
name that an earlier file of that unit declared in an unnamed namespace, and macros are undefined at
the end of the file that defines them. Declarations are recognised by clang-format's layout: they
start in the first column. Units that are not needed stay empty. The others first include
the precompiled HEADER, unless that argument is empty.

A file also sees the headers of the files before it. If one of them declares a name that the file
uses privately, the compiler reports the clash: rename the private one.
"""

import dataclasses
import re
import sys
from pathlib import Path

MAX_FILES_PER_UNIT = 20
MAX_TESTS_PER_UNIT = 65  # tests are not optimized, so their time goes mostly into shared templates

OPEN, CLOSE = "namespace {", "}  // namespace"
COMMENT_OR_LITERAL = re.compile(
    r"""//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])'""", re.S
)
TYPE = re.compile(r"(?:struct|class|union|enum class|enum|using) (\w+)\b(?!::)")
FUNCTION_OR_VARIABLE = re.compile(r"(?<![:\w])(\w+)(?:\[\w*\])*(\(| =|;|,|\{)")
PLAIN_ENUM = re.compile(r"^enum (?!class)[^{;]*\{([^}]*)\}", re.M)
UNQUALIFIED_NAME = re.compile(r"(?<![\w.])(?<!->)(?<!::)([A-Za-z_]\w*)(\(?)")
NO_DECLARATION = re.compile(r"[\s#}]|$|namespace |template |static_assert|using [\w:]+;")


@dataclasses.dataclass
class Source:
    """A file as it appears in a unit. In both sets a function is written as "name("."""

    text: str
    private_names: set[str]
    used_names: set[str]


def split_by_linkage(text: str) -> tuple[str, str]:
    """Returns the code inside and outside unnamed namespaces, without comments and literals."""
    parts: dict[bool, list[str]] = {True: [], False: []}
    inside = False
    for line in text.splitlines():
        if line in (OPEN, CLOSE):
            inside = line == OPEN
        else:
            parts[inside or line.startswith("static ")].append(line)
    private, public = (COMMENT_OR_LITERAL.sub(" ", "\n".join(parts[key])) for key in (True, False))
    return private, public


def declared_names(code: str) -> set[str]:
    """Returns the names that `code` declares at namespace scope."""
    names = set()
    for line in code.splitlines():
        if NO_DECLARATION.match(line):
            continue
        if found := TYPE.match(line):
            names.add(found[1])
        elif found := FUNCTION_OR_VARIABLE.search(re.sub(r"<.*?>+", "", line)):
            names.add(found[1] + "(" * (found[2] == "("))
    for enumerators in PLAIN_ENUM.findall(code):
        names.update(re.findall(r"(?:^|,)\s*(\w+)", enumerators))
    return names - {"operator("}


def analyse(path: str, text: str) -> Source:
    """Prepares the file at `path` for concatenation."""
    private, public = split_by_linkage(text)
    private_names = declared_names(private)
    used: set[str] = set()
    for name, call in UNQUALIFIED_NAME.findall(private + "\n" + public):
        used.update((name, name + call))
    if path.endswith("_test.cc") and not declared_names(public):
        # Nothing outside the unnamed namespace needs its contents, so they can be hidden entirely.
        scope = re.sub(r"\W", "_", path)
        text = re.sub(f"(?m)^{re.escape(OPEN)}$", f"{OPEN} namespace {scope} {{", text)
        text = re.sub(f"(?m)^{CLOSE}$", "}}", text)
        private_names = set()
    preamble = ""
    if re.search(r"(?m)^(struct|class) ", public):
        # After #line, GCC takes the file for a header, whose classes must not hold private types.
        preamble = '#pragma GCC diagnostic ignored "-Wsubobject-linkage"\n'
    undefine = "".join(f"#undef {name}\n" for name in re.findall(r"(?m)^#define (\w+)", text))
    return Source(f'{preamble}#line 1 "{path}"\n{text}\n{undefine}', private_names, used)


def partition(sources: list[Source], max_files: int = MAX_FILES_PER_UNIT) -> list[list[Source]]:
    """Puts each source into the first unit that has room and hides nothing from it."""
    units: list[list[Source]] = []
    for source in sources:
        for unit in units:
            clash = any(earlier.private_names & source.used_names for earlier in unit)
            if len(unit) < max_files and not clash:
                unit.append(source)
                break
        else:
            units.append([source])
    return units


def main(arguments: list[str]) -> None:
    divider = arguments.index("--")
    header, paths, outputs = arguments[0], arguments[1:divider], arguments[divider + 1 :]
    are_tests = all(path.endswith("_test.cc") for path in paths)
    sources = [analyse(path, Path(path).read_text("utf-8")) for path in paths]
    units = partition(sources, MAX_TESTS_PER_UNIT if are_tests else MAX_FILES_PER_UNIT)
    if len(units) > len(outputs):
        sys.exit(
            f"combine.py: {' '.join(paths)} need {len(units)} units, but at most {len(outputs)} "
            "are allowed. Split the target, or give file-local names that clash distinct names."
        )
    units += [[]] * (len(outputs) - len(units))
    for output, unit in zip(outputs, units, strict=True):
        include = f'#include "{header}"\n' if header and unit else ""
        Path(output).write_text(include + "".join(source.text for source in unit), "utf-8")


if __name__ == "__main__":
    main(sys.argv[1:])
