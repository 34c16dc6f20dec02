"""Prints the licenses of everything that is linked into XCE's programs.

usage: notices.py USED_LABELS APISERVER GOROOT GOMODCACHE

The libraries come from the build graph (used.bzl), and the Go modules from the API server's
binary. The texts are read from the installed packages.
"""

import json
import os
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

INTRODUCTION = """\
Third-party software in XCE
===========================

This file lists what is compiled into or linked with XCE's programs, followed by the license
texts. It grants no rights to XCE itself. The source of a Debian package is available from Debian
under the name and version given here.
"""
# The root that has the libraries. A cross build has its own (tools/arm64/toolchain.sh).
SYSROOT = Path(os.environ.get("XCE_SYSROOT", "/"))
# A portable toolchain, if the libraries come from one (tools/portable/toolchain.sh).
TOOLCHAIN = os.environ.get("XCE_TOOLCHAIN")
LICENSE_FILE = re.compile(r"(LICEN[CS]E|COPYING|NOTICE|PATENTS).*", re.IGNORECASE)
COMMON_LICENSE = re.compile(r"/usr/share/common-licenses/([\w.-]*\w)")

# By directory of third_party/: (name, license, Debian package). These have code in the programs.
COMPILED_IN = {
    "absl": [("Abseil", "Apache-2.0", "libabsl-dev")],
    "capnp": [("Cap'n Proto", "MIT", "libcapnp-dev")],
    "cli11": [("CLI11", "BSD-3-Clause", "libcli11-dev")],
    "json": [("JSON for Modern C++", "MIT", "nlohmann-json3-dev")],
    "raft": [("libraft (cowsql)", "LGPL-3.0 with a static linking exception", "libraft-dev")],
    "spdlog": [("spdlog", "MIT", "libspdlog-dev"), ("fmt", "MIT", "libfmt-dev")],
    "tomlplusplus": [("toml++", "MIT", "libtomlplusplus-dev")],
    "uv": [("libuv", "MIT", "libuv1-dev")],
    "yaml_cpp": [("yaml-cpp", "MIT", "libyaml-cpp-dev")],
}
RUNTIME = [
    ("GNU C Library, static in xce_shepherd", "LGPL-2.1-or-later", "libc6"),
    ("libstdc++ and libgcc", "GPL-3.0-or-later with the GCC runtime exception", "libstdc++6"),
]
# By Debian package: the portable toolchain's package or source.
IN_TOOLCHAIN = {
    "libabsl-dev": "libabseil-static",
    "libc6": "sysroot_linux-64",
    "libcapnp-dev": "capnproto",
    "libcli11-dev": "cli11",
    "libfmt-dev": "fmt",
    "libraft-dev": "raft",
    "libspdlog-dev": "spdlog",
    "libstdc++6": "libstdcxx",
    "libtomlplusplus-dev": "tomlplusplus",
    "libuv1-dev": "libuv",
    "libyaml-cpp-dev": "yaml-cpp",
    "nlohmann-json3-dev": "nlohmann_json",
}
# These are separate files. A package that bundles one appends its text (packaging/bundle.py).
SHARED = {
    "archive": [("libarchive", "BSD-2-Clause")],
    "edit": [("libedit", "BSD-3-Clause")],
    "hwloc": [("hwloc", "BSD-3-Clause")],
    "openssl": [("OpenSSL", "Apache-2.0")],
    "pam": [("Linux-PAM", "BSD-3-Clause or GPL")],
    "pmix": [("PMIx", "BSD-3-Clause")],
    "raft": [("LZ4", "BSD-2-Clause")],
    "rocksdb": [("RocksDB", "Apache-2.0 or GPL-2.0")],
    "uv": [("libuv", "MIT")],
    "yaml_cpp": [("yaml-cpp", "MIT")],
    "zstd": [("Zstandard", "BSD-3-Clause or GPL-2.0")],
}
LOADED_ON_DEMAND = [("libmunge", "LGPL-3.0-or-later")]


@dataclass(frozen=True)
class Component:
    """A piece of third-party software and the files that state its license."""

    title: str
    files: tuple[Path, ...]


def output_of(*command: str | Path) -> str:
    """Runs a command and returns its standard output."""
    return subprocess.check_output(command, text=True)


def license_files(directory: Path) -> tuple[Path, ...]:
    """Returns the license files at the top of a source tree."""
    return tuple(
        path
        for path in sorted(directory.iterdir())
        if LICENSE_FILE.fullmatch(path.name) and path.is_file()
    )


def dpkg_query(root: Path) -> list[str]:
    """Returns the command that queries the packages of a root."""
    return ["dpkg-query", f"--admindir={root / 'var/lib/dpkg'}"]


def debian_component(package: str, description: str = "", root: Path = SYSROOT) -> Component:
    """Describes an installed Debian package."""
    source = output_of(*dpkg_query(root), "-Wf=${source:Package} ${source:Version}\n", package)
    title = f"Debian's {source.splitlines()[0]}"
    return Component(
        f"{description} ({title})" if description else title,
        (root / "usr/share/doc" / package.split(":")[0] / "copyright",),
    )


def conda_licenses(environment: Path, name: str) -> tuple[Path, ...]:
    """Returns the license files of a package in the portable toolchain's conda environment."""
    texts = [*(environment / "licenses" / name).rglob("*")]
    if name in {"libgcc", "libstdcxx"}:  # they contain only their exception
        texts = [*environment.glob("share/licenses/gcc/*")]
        texts.append(environment / "licenses/ld_impl_linux-64/COPYING3")
    return tuple(sorted(filter(Path.is_file, texts)))


def toolchain_component(toolchain: Path, name: str, description: str) -> Component:
    """Describes a library of the portable toolchain."""
    source = toolchain / "sources" / name
    if source.exists():
        version = (source / "version").read_text().strip()
        return Component(f"{description} (Debian's source {name} {version})", license_files(source))
    records = [json.loads(path.read_text()) for path in toolchain.glob("conda/conda-meta/*.json")]
    [version] = [record["version"] for record in records if record["name"] == name]
    title = f"{description} (conda-forge's {name} {version})"
    return Component(title, conda_licenses(toolchain / "conda", name))


def debian_owner(path: Path, root: Path = SYSROOT) -> str:
    """Returns the Debian package that installed a file."""
    real = str(path.resolve())
    names = [real, real.removeprefix("/usr")]  # dpkg records some files of /usr/lib under /lib
    found = subprocess.run(
        [*dpkg_query(root), "-S", *names], capture_output=True, text=True, check=False
    )
    if not found.stdout:
        sys.exit(f"notices.py: no Debian package owns {path}, so its license is unknown")
    return found.stdout.split(":")[0]


def go_components(binary: Path, root: Path, cache: Path) -> list[Component]:
    """Returns the standard library and the modules that are in a Go program."""
    lines = output_of(root / "bin/go", "version", "-m", binary).splitlines()
    files = license_files(root)
    if not files:
        files = debian_component(debian_owner(root / "bin/go", Path("/")), root=Path("/")).files
    components = [Component(f"Go standard library {lines[0].split()[-1]}", files)]
    for fields in map(str.split, lines):
        if fields[:1] == ["dep"]:
            escaped = re.sub("[A-Z]", lambda match: "!" + match[0].lower(), "@".join(fields[1:3]))
            title = f"Go module {fields[1]} {fields[2]}"
            components.append(Component(title, license_files(cache / escaped)))
    return components


def npm_component(directory: Path) -> Component:
    """Describes an installed npm package."""
    about = json.loads((directory / "package.json").read_text())
    title = f"{about['name']} {about['version']}, in the dashboard: {about['license']}"
    return Component(title, license_files(directory))


def render(heading: str, components: list[Component], already_written: str = "") -> str:
    """Returns a list of the components, their texts, and the common licenses that those cite."""
    parts = [f"\n{heading}:\n\n", *(f"  {component.title}\n" for component in components)]
    rule = "=" * 100
    for component in components:
        if not component.files or not all(path.exists() for path in component.files):
            sys.exit(f"notices.py: found no license text for {component.title}")
        parts.append(f"\n{rule}\n{component.title}\n{rule}\n")
        parts += ["\n" + path.read_text("utf-8", "replace") for path in component.files]
    for name in sorted(set(COMMON_LICENSE.findall("".join(parts)))):
        path = Path("/usr/share/common-licenses", name)
        header = f"\n{rule}\n{path}\n{rule}\n\n"
        if path.exists() and header not in already_written:
            parts.append(header + path.read_text("utf-8"))
    return "".join(parts)


def main() -> None:
    """Prints the notices."""
    used, apiserver, go_root, go_cache = map(Path, sys.argv[1:])
    labels = used.read_text().split()
    libraries = sorted({label.split("/")[1] for label in labels} - {"npm"})
    if unknown := [name for name in libraries if name not in COMPILED_IN | SHARED]:
        sys.exit(f"notices.py: add the license of third_party/{unknown[0]} to this file")
    compiled = [entry for name in libraries for entry in COMPILED_IN.get(name, [])] + RUNTIME
    components = [
        toolchain_component(Path(TOOLCHAIN), IN_TOOLCHAIN[package], f"{name}: {terms}")
        if TOOLCHAIN
        else debian_component(package, f"{name}: {terms}")
        for name, terms, package in compiled
    ]
    npm = {
        m[0] for label in labels if (m := re.match(r"third_party/npm/node_modules/[^/]+", label))
    }
    components += [npm_component(Path(directory)) for directory in sorted(npm)]
    components += go_components(apiserver, go_root, go_cache)
    shared = [entry for name in libraries for entry in SHARED.get(name, [])] + LOADED_ON_DEMAND
    text = INTRODUCTION + "\nLinked as shared libraries:\n\n"
    text += "".join(f"  {name}: {terms}\n" for name, terms in shared)
    sys.stdout.buffer.write((text + render("Compiled in", components)).encode())


if __name__ == "__main__":
    main()
