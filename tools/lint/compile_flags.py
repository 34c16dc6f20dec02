"""The flags with which Clang parses a source file without a build. Generates the headers for it."""

import hashlib
import re
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

import toolbox
import tree


def _generate_once(name: str, sources: list[str], generate: Callable[[Path], None]) -> Path:
    """Calls generate(include root), once per version of the sources, and returns that root."""
    contents = "".join(path + toolbox.digest(path) for path in sources)
    digest = hashlib.sha256(contents.encode()).hexdigest()
    folder = toolbox.CACHE / f"{name}-{digest[:16]}"
    if sources and not folder.exists():
        toolbox.CACHE.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=toolbox.CACHE) as scratch:
            output = Path(scratch, "output")
            output.mkdir()
            generate(output)
            try:
                output.rename(folder)
            except OSError:
                if not folder.exists():  # Otherwise a concurrent run has created it.
                    raise
    return folder


def _generate_schema_headers() -> Path:
    schemas = [path for path in tree.list_files() if path.endswith(".capnp")]

    def compile_schemas(output: Path) -> None:
        for group in tree.by_folder(schemas).values():
            toolbox.output_of(["capnp", "compile", f"-oc++:{output}", *group])

    return _generate_once("schemas", schemas, compile_schemas)


def _generate_code_headers() -> Path:
    parts = [path for path in tree.list_files() if re.fullmatch(r"model/codes/\w+\.toml", path)]
    script = "model/codes/generate.py"

    def run_generator(output: Path) -> None:
        folder = output / "model/codes"
        folder.mkdir(parents=True)
        toolbox.output_of([sys.executable, script, str(folder), *parts])

    return _generate_once("codes", [script, *parts] if parts else [], run_generator)


def _generate_model_headers() -> Path:
    schema = "model/schema/client.capnp"
    script = "model/types/generate_model.py"

    def run_generator(output: Path) -> None:
        text = output / "schema.txt"
        text.write_text(toolbox.output_of(["capnp", "compile", "-ocapnp", schema]), "utf-8")
        toolbox.output_of([sys.executable, "-B", script, str(text), str(output)])

    sources = [script, "model/types/schema_text.py", schema]
    return _generate_once("model", sources if Path(schema).exists() else [], run_generator)


def common() -> list[str]:
    """Returns the include paths and the macros that Bazel gives the compiler."""
    pmix = toolbox.output_of(["pkg-config", "--variable=includedir", "pmix"]).strip()
    flags = ["-w", "-iquote", ".", "-iquote", str(_generate_schema_headers())]
    flags += ["-iquote", str(_generate_code_headers()), "-iquote", str(_generate_model_headers())]
    flags += ["-Ilibxce/include", "-isystem", pmix]
    mpi = toolbox.output_of(["pkg-config", "--variable=includedir", "mpich"]).strip()
    flags += ["-isystem", mpi]
    for build_file in sorted(Path("third_party").glob("*/BUILD.bazel")):
        for defines in re.findall(r"\bdefines = \[(.*?)\]", build_file.read_text("utf-8"), re.S):
            flags += [f"-D{define}" for define in re.findall(r'"(.*?)"', defines)]
    return flags
