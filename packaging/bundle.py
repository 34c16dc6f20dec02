"""Makes an installed tree self-contained, and adds the licenses of the libraries that it copies.

usage: bundle.py TREE LIBRARY_DIRECTORY [TOOLCHAIN]

LIBRARY_DIRECTORY is relative to TREE. TOOLCHAIN is the conda environment that the programs were
built in, if any. Afterwards the programs find their libraries wherever the tree is moved.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from licenses.notices import (
    Component,
    conda_licenses,
    debian_component,
    debian_owner,
    output_of,
    render,
)

# The system provides these. PAM and PMIx load plug-ins that must match them.
SYSTEM_LIBRARY = re.compile(r"(ld-linux.*|lib(c|m|dl|rt|util|pthread|resolv|pam|pmix))\.so.*")
LICENSES = "share/doc/xce/third-party-licenses.txt"


def elf_files(tree: Path) -> list[Path]:
    """Returns the programs and libraries in a tree."""
    files = [path for path in sorted(tree.rglob("*")) if path.is_file() and not path.is_symlink()]
    return [path for path in files if path.read_bytes()[:4] == b"\x7fELF"]


def needed_names(file: Path) -> list[str]:
    """Returns the libraries that a file links directly, except those of the system."""
    names = re.findall(r"\(NEEDED\).*\[(.*)\]", output_of("readelf", "--dynamic", file))
    return [name for name in names if not SYSTEM_LIBRARY.fullmatch(name)]


def find_libraries(files: list[Path]) -> dict[str, Path]:
    """Returns the libraries to bundle, by the name that they are loaded under."""
    found: dict[str, Path] = {}
    for file in files:
        pending = needed_names(file)
        paths = dict(re.findall(r"(\S+) => (/\S+)", output_of("ldd", file))) if pending else {}
        while pending:
            name = pending.pop()
            if name in found:
                continue
            if name not in paths:
                sys.exit(f"bundle.py: cannot find {name}, which {file} needs")
            found[name] = Path(paths[name]).resolve()
            pending += needed_names(found[name])
    return found


def replace_prefix(file: Path, toolchain: Path) -> None:
    """Replaces the toolchain's path in a file's strings with /usr.

    OpenSSL and hwloc load configuration and plug-ins from their prefix. On another machine, an
    ordinary user might be able to create the toolchain's directory. Slashes keep the length,
    because the linker lets strings share their ends.
    """
    prefix = os.fsencode(toolchain)
    file.write_bytes(file.read_bytes().replace(prefix, b"/usr".ljust(len(prefix), b"/")))


def conda_components(libraries: list[Path], toolchain: Path) -> list[Component]:
    """Describes the conda packages that installed these libraries."""
    components = []
    unowned = set(libraries)
    for record in sorted(toolchain.glob("conda-meta/*.json")):
        about = json.loads(record.read_text())
        owned = unowned & {toolchain / name for name in about["files"]}
        if not owned:
            continue
        unowned -= owned
        title = f"conda-forge's {about['name']} {about['version']}: {about['license']}"
        components.append(Component(title, conda_licenses(toolchain, about["name"])))
    if unowned:
        sys.exit(f"bundle.py: {min(unowned)} does not come from the portable toolchain")
    return components


def main() -> None:
    """Bundles the tree."""
    tree = Path(sys.argv[1])
    directory = tree / sys.argv[2]
    toolchain = Path(sys.argv[3]).resolve() if len(sys.argv) > 3 else None
    libraries = find_libraries(elf_files(tree))
    directory.mkdir(parents=True, exist_ok=True)
    for name, source in libraries.items():
        shutil.copyfile(source, directory / name)
        (directory / name).chmod(0o755)
    for file in elf_files(tree):
        subprocess.run(["strip", "--strip-unneeded", file], check=True)
        if toolchain:
            replace_prefix(file, toolchain)
        if "(NEEDED)" not in output_of("readelf", "--dynamic", file):
            continue
        subprocess.run(["patchelf", "--remove-rpath", file], check=True)
        if needed_names(file):
            relative = os.path.relpath(directory, file.parent)
            subprocess.run(["patchelf", "--set-rpath", f"$ORIGIN/{relative}", file], check=True)
    if toolchain:
        heading = "Bundled libraries from conda-forge"
        components = conda_components(list(libraries.values()), toolchain)
    else:
        heading = "Bundled libraries"
        owners = sorted({debian_owner(path) for path in libraries.values()})
        components = list({part.title: part for part in map(debian_component, owners)}.values())
    text = (tree / LICENSES).read_text("utf-8")
    (tree / LICENSES).write_text(text + render(heading, components, text), "utf-8")


if __name__ == "__main__":
    main()
