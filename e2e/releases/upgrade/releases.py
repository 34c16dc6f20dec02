"""Finds or builds the programs of a release. Their folder is laid out like bazel-bin."""

import os
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path.append(str(ROOT))
from e2e.releases.compat.history import COMMITS, unpack  # noqa: E402
from e2e.releases.compat.history import LAST as LAST  # noqa: E402
from e2e.releases.compat.history import Unavailable as Unavailable  # noqa: E402

CONTROLLER = "controller/xce_controller"
SCHEDULER = "scheduler/xce_scheduler"
API_SERVER = "apiserver/xce_apiserver"
WORKER = ("worker/xcecd", "worker/shepherd/xce_shepherd", "worker/step/xce_step")
XCE = "cli/xce"
CLIENTS = (XCE, "slurm/xce-slurm")
LIBRARY = "libxce/abi/libxce.so.0"
PROGRAMS = (CONTROLLER, SCHEDULER, API_SERVER, *WORKER, *CLIENTS, LIBRARY)
_CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "xce"


@dataclass(frozen=True)
class Release:
    """The programs and the client library of one release."""

    version: str  # such as 0.7
    folder: Path


def version_of(release: str) -> str:
    """Returns 0.4 for 0.4.1."""
    return ".".join(release.strip().split(".")[:2])


def current_version() -> str:
    """Returns the version of this source tree."""
    return version_of((ROOT / "VERSION").read_text())


def in_folder(version: str, folder: Path) -> Release:
    """Checks that the folder holds every program, and that it is the right release."""
    if missing := [name for name in PROGRAMS if not os.access(folder / name, os.X_OK)]:
        raise Unavailable(f"{folder} lacks {', '.join(missing)}")
    found = subprocess.check_output([folder / XCE, "--version"], text=True).split()[1]
    if version_of(found) != version:
        raise Unavailable(f"{folder} holds release {found}, not {version}")
    return Release(version, folder.resolve())


def _run(folder: Path, *command: str) -> None:
    if subprocess.run(command, cwd=folder, check=False).returncode != 0:
        raise Unavailable(f"'{' '.join(command)}' failed in {folder}")


def _build(tree: Path) -> None:
    labels = ["//" + ":".join(name.rsplit("/", 1)) for name in PROGRAMS]
    _run(tree, "bazel", "build", "--config=release", *labels)


def build_current() -> Release:
    """Builds this source tree."""
    _build(ROOT)
    return in_folder(current_version(), ROOT / "bazel-bin")


def _export(version: str, tree: Path) -> None:
    try:
        unpack(version, tree)
    except Unavailable as error:
        raise Unavailable(f"{error}; or pass its programs with --old-bin") from None
    # The API server embeds npm packages. Those of tools/setup.sh may be other versions.
    npm = tree / "third_party/npm"
    _run(npm, "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline")
    shutil.copy(npm / "package-lock.json", npm / "node_modules/installed.json")
    _run(tree / "apiserver", os.environ.get("XCE_GO", "go"), "mod", "download", "-modcacherw")


def build_earlier(version: str) -> Release:
    """Builds a release from the git history, unless its programs are already in the cache."""
    cached = _CACHE / f"release-{version}-{COMMITS[version][:8]}"
    if not cached.exists():
        if os.environ.get("XCE_BUILT_ON", "debian-12") != "debian-12":
            raise Unavailable(f"release {version} builds only on Debian 12; pass it with --old-bin")
        print(f"upgrade: building release {version} into {cached}", flush=True)
        _CACHE.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=_CACHE) as scratch:
            tree, programs = Path(scratch, "source"), Path(scratch, "programs")
            _export(version, tree)
            try:
                _build(tree)
                for name in PROGRAMS:
                    (programs / name).parent.mkdir(parents=True, exist_ok=True)
                    shutil.copy(tree / "bazel-bin" / name, programs / name)
            finally:
                subprocess.run(["bazel", "clean", "--expunge"], cwd=tree, check=False)
            if not cached.exists():  # another run may have finished first
                programs.rename(cached)
    return in_folder(version, cached)
