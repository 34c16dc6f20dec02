"""./dev test portable: checks the portable packages, and runs jobs with them on glibc 2.28.

usage: check.py PACKAGES TOOLCHAIN

The jobs run in a root that has the sysroot's glibc, a shell and Python, and nothing of Debian.
Needs root. The last line of output is "N passed, N failed".
"""

import re
import shutil
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

NEWEST = {"GLIBC": (2, 28), "LIBPAM": (1, 0), "LIBPAM_EXTENSION": (1, 0), "LIBPAM_MODUTIL": (1, 0)}
# What an RPM may require from a minimal RHEL 8, besides XCE's other packages.
SYSTEM_REQUIREMENT = re.compile(
    r"(ld-linux-x86-64|lib(c|m|dl|rt|util|pthread|resolv|pam))\.so|rpmlib\(|rtld\(|"
    r"/bin/(ba)?sh|/sbin/ldconfig|/usr/bin/(systemd-sysusers|pkg-config)|(lib)?xce"
)
JOB_TIMEOUT_S = 300
# Runs in new namespaces, so that all mounts and processes end with it.
ENTER = """
mount -t proc proc "$1/proc"
mount --rbind /dev "$1/dev"
mount --bind -o ro "$2" "$1$2"
ip link set lo up
exec chroot "$1" "$2/bin/env" -i HOME=/root PATH="$3:$2/bin" bash -ec "$4"
"""
START_CLUSTER = """
[[ $(/lib64/libc.so.6) == *'version 2.28'* ]]
cd /root
xce up > up.log 2>&1 &
trap '[ $? = 0 ] || cat up.log' EXIT
until [[ $(xce hosts --deadline 1 2>&1) == *UP* ]]; do kill -0 $!; sleep 0.2; done
"""
RUN_JOBS = """
set -x
[ "$(echo hello | xce run --quiet -- cat)" = hello ]
sbatch --wait --output step.out --wrap 'srun echo from a step'
[ "$(cat step.out)" = 'from a step' ]
job=$(xce submit --quiet -- sh -c 'kill -USR1 $$')
xce wait "$job" || true
[[ $(xce job "$job") == *SIGUSR1* ]]
[[ $(xce jobs -v --masters 127.0.0.1:1 --deadline 1 2>&1) == *ECONNREFUSED* ]]
exec 3<> /dev/tcp/127.0.0.1/9980
printf '%s\\r\\n' "GET /api/v1/jobs/$job HTTP/1.0" "Authorization: Bearer $(xce login)" '' >&3
[[ $(cat <&3) == *'200 OK'*exit_signal* ]]
"""
RUN_PYTHON = """
PYTHONPATH=/wheel python3 -c '
import xce
with xce.Executor() as jobs:
    assert jobs.run(["sh", "-c", "exit 3"]).result() == 3
    assert jobs.submit(pow, 2, 10).result() == 1024'
"""
FAKE_SLURM = "Name: slurm\nVersion: 1\nRelease: 1\nSummary: x\nLicense: x\n%description\n%files\n"


class CheckError(Exception):
    """A check failed."""


def run(*command: str | Path, succeed: bool = True) -> str:
    """Runs a command and returns its standard output and error."""
    done = subprocess.run(
        command,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=JOB_TIMEOUT_S,
        check=False,
    )
    if succeed and done.returncode != 0:
        raise CheckError(f"{command[0]} exited with {done.returncode}:\n{done.stdout[-3000:]}")
    return done.stdout


@dataclass(frozen=True)
class Release:
    """The packages under test, and a directory to unpack them in."""

    packages: Path
    toolchain: Path
    scratch: Path

    def files(self, pattern: str) -> list[Path]:
        """Returns the packages that match. There must be one at least."""
        if found := sorted(self.packages.glob(pattern)):
            return found
        raise CheckError(f"{self.packages} contains no {pattern}")

    def new_root(self, name: str) -> Path:
        """Returns a root directory with glibc 2.28 and no other libraries."""
        root = self.scratch / name
        shell = self.toolchain / "shell"
        for directory in ("dev", "etc", "lib64", "opt", "proc", "root", "tmp", "usr/bin", shell):
            (root / str(directory).lstrip("/")).mkdir(parents=True)
        sysroot = self.toolchain / "conda/x86_64-conda-linux-gnu/sysroot"
        for library in sysroot.glob("lib64/*.so.[0-9]"):
            shutil.copy(library, root / "lib64")
        (root / "bin").symlink_to("usr/bin")
        for program, target in (("sh", "bash"), ("bash", "bash"), ("env", "env")):
            (root / "usr/bin" / program).symlink_to(shell / "bin" / target)
        (root / "etc/passwd").write_text("root:x:0:0:root:/root:/bin/sh\n")
        (root / "etc/group").write_text("root:x:0:\n")
        (root / "etc/hosts").write_text("127.0.0.1 localhost\n")
        return root

    def run_in(self, root: Path, path: str, script: str) -> None:
        """Runs a shell script in a root, with its own network and processes."""
        namespaces = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child"]
        run(*namespaces, "bash", "-ec", ENTER, "-", root, self.toolchain / "shell", path, script)

    def unpack_tarball_and_wheel(self, root: Path) -> None:
        """Unpacks them to /opt/xce and /wheel, and adds the dependency that pip would install."""
        run("tar", "-C", root / "opt", "-xf", self.files("*.tar.gz")[0])
        run("unzip", "-q", self.files("*manylinux_2_28_*.whl")[0], "-d", root / "wheel")
        shutil.copytree("/usr/lib/python3/dist-packages/cloudpickle", root / "wheel/cloudpickle")

    def install_rpms(self, root: Path) -> None:
        """Installs all RPMs. The root has no package database to resolve glibc from."""
        run("rpm", "--root", root, "--install", "--nodeps", "--noscripts", *self.files("*.rpm"))


def symbol_versions(release: Release) -> None:
    """No file needs more than glibc 2.28 and PAM 1.3, or refers to the toolchain's directory."""
    root = release.new_root("all")
    release.unpack_tarball_and_wheel(root)
    release.install_rpms(root)
    files = [path for top in ("opt", "usr", "wheel") for path in (root / top).rglob("*")]
    versioned = 0
    for path in files:
        if path.is_symlink() or not path.is_file() or (data := path.read_bytes())[:4] != b"\x7fELF":
            continue
        name = path.relative_to(root)
        if str(release.toolchain / "conda").encode() in data:
            raise CheckError(f"{name} contains the toolchain's path")
        needs = run("objdump", "-p", path).partition("Version References")[2]
        for library, version in re.findall(r" ([A-Z_]+)_([\d.]+)$", needs, re.MULTILINE):
            if library not in NEWEST:
                continue
            versioned += 1
            if tuple(map(int, version.split("."))) > NEWEST[library]:
                raise CheckError(f"{name} needs {library}_{version}")
    if versioned == 0:
        raise CheckError("found no versioned symbols")


def tarball_and_wheel(release: Release) -> None:
    """The tarball runs a cluster with jobs, steps and REST, and the wheel submits to it."""
    root = release.new_root("tarball")
    release.unpack_tarball_and_wheel(root)
    path = "/opt/xce/bin:/opt/xce/lib/xce/slurm:/usr/bin"
    release.run_in(root, path, START_CLUSTER + RUN_JOBS + RUN_PYTHON)


def rpms(release: Release) -> None:
    """The RPMs do the same, with the Slurm commands in /usr/bin, and leave nothing when removed."""
    root = release.new_root("rpms")
    release.install_rpms(root)
    without_path = "env -i HOME=/root sh -c sinfo"  # `xce up` keeps its settings under HOME
    release.run_in(root, "/usr/bin", START_CLUSTER + RUN_JOBS + without_path)
    names = run("rpm", "--root", root, "--query", "--all").split()
    run("rpm", "--root", root, "--erase", "--nodeps", "--noscripts", *names)
    if left := list((root / "usr").rglob("*xce*")):
        raise CheckError(f"removal leaves {left[0]}")


def rpm_dependencies(release: Release) -> None:
    """The RPMs need only base libraries, offer no bundled one, and conflict with Slurm."""
    rpm = ["rpm", "--dbpath", str(release.scratch / "database")]
    packages = release.files("*.rpm")
    for line in run(*rpm, "--query", "--package", "--requires", *packages).splitlines():
        if not SYSTEM_REQUIREMENT.match(line):
            raise CheckError(f"an RPM requires {line}")
    for line in run(*rpm, "--query", "--package", "--provides", *packages).splitlines():
        if "xce" not in line:
            raise CheckError(f"an RPM provides {line}")
    spec = release.scratch / "slurm.spec"
    spec.write_text(FAKE_SLURM)
    run("rpmbuild", *rpm[1:], "-bb", "--define", f"_topdir {release.scratch}", spec)
    slurm = next(release.scratch.glob("RPMS/*/slurm-*.rpm"))
    refusal = run(*rpm, "--install", "--test", slurm, *packages, succeed=False)
    if "slurm conflicts with xce-slurm-compat" not in refusal:
        raise CheckError(f"no conflict with Slurm:\n{refusal}")


def main() -> int:
    """Returns the exit status."""
    checks = [symbol_versions, tarball_and_wheel, rpms, rpm_dependencies]
    failed = 0
    with tempfile.TemporaryDirectory(prefix="xce-portable.") as scratch:
        release = Release(Path(sys.argv[1]).resolve(), Path(sys.argv[2]), Path(scratch))
        for check in checks:
            try:
                check(release)
                print(f"ok     {check.__name__}", flush=True)
            except (CheckError, subprocess.TimeoutExpired) as error:
                failed += 1
                print(f"FAILED {check.__name__}: {error}", flush=True)
    print(f"{len(checks) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
