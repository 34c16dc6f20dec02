"""Installs the pinned linters that do not come from Debian, and runs programs from that folder.

tools/setup.sh calls `toolbox.py GO_BIN_DIR`. The folder is in the user's cache and is named after
the contents of pins/, so checkouts with the same pins share it.
"""

import dataclasses
import fcntl
import functools
import hashlib
import os
import platform
import shutil
import subprocess
import sys
import tempfile
import threading
import tomllib
from collections.abc import Sequence
from pathlib import Path

CONFIG = Path(__file__).resolve().parent / "config"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "xce" / "lint"
CPUS = len(os.sched_getaffinity(0))
_PINS = CONFIG.with_name("pins")
_TIMEOUT_S = 1800
_slots = threading.Semaphore(CPUS)


class ToolError(Exception):
    """A tool could not examine its input, so its silence does not mean that the input is clean."""


@dataclasses.dataclass(frozen=True)
class Result:
    """The exit code of a program, and its standard output and standard error, interleaved."""

    code: int
    output: str


@functools.cache
def folder() -> Path:
    """Returns the folder that holds the tools."""
    pins = b"".join(path.read_bytes() for path in sorted(_PINS.iterdir()) if path.is_file())
    return CACHE / f"tools-{hashlib.sha256(pins).hexdigest()[:16]}"


@functools.cache
def digest(path: str) -> str:
    """Returns the hash of a file's contents, as they were at the first call."""
    return hashlib.sha256(Path(path).read_bytes()).hexdigest()


def write_atomically(path: Path, text: str) -> None:
    """Writes a file of the cache, which concurrent runs may read."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", dir=path.parent, delete=False) as file:
        file.write(text)
    os.replace(file.name, path)


def _environment() -> dict[str, str]:
    bins = [str(folder() / name) for name in ("bin", "venv/bin", "node_modules/.bin")]
    return os.environ | {
        "PATH": os.pathsep.join([*bins, os.environ["PATH"]]),
        "NODE_PATH": str(folder() / "node_modules"),
        "GOTOOLCHAIN": "local",
        "RUFF_NO_CACHE": "true",
    }


def run(command: Sequence[str], cwd: str = ".", env: dict[str, str] | None = None) -> Result:
    """Runs a program with the tools on its PATH. Thread-safe; at most one runs per CPU."""
    with _slots:
        try:
            done = subprocess.run(
                command,
                cwd=cwd,
                env=_environment() | (env or {}),
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                timeout=_TIMEOUT_S,
                check=False,
            )
        except (OSError, subprocess.TimeoutExpired) as error:
            raise ToolError(f"could not run {command[0]}: {error}") from error
    return Result(done.returncode, done.stdout.decode(errors="replace"))


def output_of(command: Sequence[str], cwd: str = ".", env: dict[str, str] | None = None) -> str:
    """Like run(), but raises ToolError unless the program succeeds."""
    result = run(command, cwd, env)
    if result.code:
        raise ToolError(f"{result.output}{command[0]} exited with code {result.code}")
    return result.output


def _install_python_tools() -> None:
    output_of([sys.executable, "-m", "venv", "--clear", str(folder() / "venv")])
    pip = str(folder() / "venv/bin/pip")
    output_of([pip, "install", "--quiet", "--no-deps", "-r", str(_PINS / "requirements.txt")])


def _install_npm_tools() -> None:
    for name in ("package.json", "package-lock.json"):
        shutil.copy(_PINS / name, folder())
    output_of(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=str(folder()))


def _go_install(package: str) -> None:
    output_of(["go", "install", package], env={"GOBIN": str(folder() / "bin")})


def _install_go_tools() -> None:
    for line in (_PINS / "go.txt").read_text("utf-8").splitlines():
        if not line.startswith("#"):
            _go_install(line)


def _install_helm() -> None:
    pin = tomllib.loads((_PINS / "helm.toml").read_text("utf-8"))
    if platform.machine() != "x86_64":
        _go_install(pin["go"])
        return
    with tempfile.TemporaryDirectory() as scratch:
        output_of(["curl", "-fsSL", "--retry", "3", "-o", "helm.zip", pin["url"]], scratch)
        if hashlib.sha256(Path(scratch, "helm.zip").read_bytes()).hexdigest() != pin["sha256"]:
            raise ToolError(f"{pin['url']} does not have the pinned checksum")
        output_of(["unzip", "helm.zip"], scratch)
        [archive] = Path(scratch).glob("pkg-*.tar.zst")
        output_of(["tar", "-xf", str(archive), "-C", str(folder()), "bin/helm"])


def _install(go_bin: Path) -> None:
    (folder() / "bin").mkdir(parents=True, exist_ok=True)
    with open(folder() / "lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        go_root = Path(output_of([str(go_bin / "go"), "env", "GOROOT"]).strip())
        for name in ("go", "gofmt"):
            link, target = folder() / "bin" / name, go_root / "bin" / name
            if link.resolve() != target.resolve():
                link.unlink(missing_ok=True)
                link.symlink_to(target)
        # A new runtime needs a new installation: staticcheck must be built by the Go it analyses.
        for name, runtime, install in (
            ("ruff and mypy", sys.version.split()[0], _install_python_tools),
            ("eslint, tsc and prettier", "node", _install_npm_tools),
            (
                "actionlint, staticcheck and buildifier",
                output_of(["go", "version"]),
                _install_go_tools,
            ),
            ("helm", "any", _install_helm),
        ):
            stamp = folder() / f"{name.split()[-1]}.stamp"
            if not stamp.exists() or stamp.read_text("utf-8") != runtime:
                print(f"setup: installing {name}", file=sys.stderr)
                install()
                stamp.write_text(runtime, "utf-8")


if __name__ == "__main__":
    try:
        _install(Path(sys.argv[1]))
    except ToolError as failure:
        sys.exit(f"setup: {failure}")
