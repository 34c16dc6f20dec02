"""Builds the script of a job that runs Python functions, and the runtime that it starts."""

from __future__ import annotations

import base64
import functools
import marshal
import os
import shlex
import sys
import zlib
from importlib.machinery import SourceFileLoader
from pathlib import Path
from typing import TYPE_CHECKING

from xce import _login
from xce._host_modules import PACKAGE
from xce._host_runner import NO_FILES_CODE, NO_FILES_TEXT

if TYPE_CHECKING:
    from xce._host_modules import Module

MAX_BYTES = 1 << 20
_MAX_SHEBANG_BYTES = 120
_OTHER_PYTHON_CODE = 96

# The whole script is valid in every version of Python. Code objects are valid in only one.
_CHECK_VERSION = """\
import marshal, os, sys
if getattr(getattr(sys, "implementation", None), "cache_tag", None) != {tag!a}:
    print("xce: %s is Python %s on host %s, but the job needs %s, as on the submitting host" % (
        sys.executable, sys.version.split()[0], os.environ.get("XCE_HOST"), {wanted!a}))
    sys.exit({code})
"""
_FROM_FOLDER = """\
try:
    with open({runtime!a}, "rb") as file:
        runtime = marshal.loads(file.read())
except OSError as error:
    print("%s: %s" % ({text!a}, error))
    sys.exit({code})
names = {{}}
exec(marshal.loads(runtime[{first!a}][3]), names)
sys.exit(names["start"](runtime).{entry}(*{arguments!a}))
"""
_INLINE = """\
import binascii, zlib
runtime, arguments = marshal.loads(zlib.decompress(binascii.a2b_base64({data!a})))
names = {{}}
exec(runtime[{first!a}][2], names)
sys.exit(names["start"](runtime).run_inline(*arguments))
"""
_FIRST_MODULE = f"{PACKAGE}._host_modules"


def from_folder(runtime: Path, entry: str, *arguments: object) -> str:
    """Returns a script that calls `_host_runner.ENTRY`. `runtime` holds `compiled_runtime()`."""
    return _start() + _FROM_FOLDER.format(
        runtime=str(runtime),
        text=NO_FILES_TEXT,
        code=NO_FILES_CODE,
        first=_FIRST_MODULE,
        entry=entry,
        arguments=arguments,
    )


def inline(*arguments: object) -> str:
    """Returns a script that calls `run_inline`. It may have more than MAX_BYTES."""
    data = zlib.compress(marshal.dumps((_runtime(compiled=False), arguments)))  # type: ignore[arg-type]
    return _start() + _INLINE.format(data=base64.b64encode(data), first=_FIRST_MODULE)


def from_file(path: str) -> str:
    """Returns a script that runs the one in `path`."""
    return _start() + f"with open({path!a}) as file:\n    text = file.read()\nexec(text)\n"


def needed_python() -> str:
    """Describes the interpreter that a script runs, for messages."""
    version = "{}.{}".format(*sys.version_info)
    if _login.is_outside():
        return f"Python {version}, as python{version} or python3 on the job's PATH"
    return f"Python {version} at {sys.executable}"


@functools.cache
def compiled_runtime() -> bytes:
    return marshal.dumps(_runtime(compiled=True))


@functools.cache
def _runtime(compiled: bool) -> dict[str, Module]:
    """Source is smaller, and compiled code starts sooner."""
    modules: dict[str, Module] = {PACKAGE: (None, [], b"", None)}
    for path in sorted(Path(__file__).parent.glob("_host_*.py")):
        name = f"{PACKAGE}.{path.stem}"
        if compiled:
            code = SourceFileLoader(name, str(path)).get_code(name)
            modules[name] = str(path), None, b"", marshal.dumps(code)
        else:
            modules[name] = str(path), None, path.read_bytes(), None
    return modules


def _start() -> str:
    wanted = "Python {}.{}".format(*sys.version_info)
    if sys.implementation.name != "cpython":
        wanted += f" ({sys.implementation.name})"
    tag = sys.implementation.cache_tag
    check = _CHECK_VERSION.format(tag=tag, wanted=wanted, code=_OTHER_PYTHON_CODE)
    return (_search_lines() if _login.is_outside() else _first_lines(sys.executable)) + check


def _search_lines() -> str:
    """This machine's paths mean nothing in the cluster."""
    python = "python{}.{}".format(*sys.version_info)
    return f"#!/bin/sh\n''':'\nexec \"$(command -v {python} || echo python3)\" \"$0\"\n'''\n"


def _first_lines(python: str) -> str:
    if len(os.fsencode(python)) <= _MAX_SHEBANG_BYTES and len(python.split()) == 1:
        return f"#!{python}\n"
    # The kernel cannot run this path from a #! line. To Python, the shell's part is a string.
    return f"#!/bin/sh\n''':'\nexec {shlex.quote(python)} \"$0\"\n'''\n"
