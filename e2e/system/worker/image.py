"""Builds small container images from this machine's own programs, without a registry."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import mpi_programs

TOOLS = "bash cat chown cut env grep id mkdir sh sleep test touch"
CUDA_PROGRAM = """#include <dlfcn.h>
#include <stdio.h>
int main(void) { puts(dlopen("libcuda.so.1", RTLD_NOW) ? "loaded" : dlerror()); }
"""
# What Apptainer makes of a Dockerfile's ENV lines.
DOCKER_ENV = """export PATH="/bin:/opt/bin"
export PYTORCH_VERSION="2.5.0"
export COLOR="${COLOR:-"image"}"
export CUDA_VISIBLE_DEVICES="${CUDA_VISIBLE_DEVICES:-"7"}"
"""
# What `enroot import` makes of ENV and WORKDIR.
ENROOT_ENVIRONMENT = """PATH=/bin:/opt/bin
COLOR=image $x
CUDA_VISIBLE_DEVICES=7
LD_LIBRARY_PATH=/usr/local/nvidia/lib
PYTORCH_VERSION=2.5.0
"""
ENROOT_RC = 'mkdir -p "/opt" 2> /dev/null\ncd "/opt" && unset OLDPWD || exit 1\n'
ENTRY_POINT = 'export ENTERED=yes\nexec "$@"\n'


def _write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)


def _copy_with_libraries(program: Path, root: Path, place: str) -> None:
    libraries = re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd", program], text=True))
    for source, target in [(str(program), place), *((path, path) for path in libraries)]:
        copy = root / target.lstrip("/")
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, copy)


def _build_base(root: Path) -> None:
    for name in ("usr/bin", "usr/lib", "usr/lib64", "dev", "proc", "sys", "tmp", "var/tmp"):
        (root / name).mkdir(parents=True)
    for name in ("bin", "lib", "lib64"):
        (root / name).symlink_to(f"usr/{name}")
    (root / "var/system").symlink_to("/usr")  # absolute, like Debian's /var/run
    for tool in TOOLS.split():
        _copy_with_libraries(Path("/bin", tool), root, f"/bin/{tool}")
    _write(root / "opt/bin/in-image", "#!/bin/sh\necho in the image\n")
    _write(root / "etc/passwd", "root:x:0:0::/root:/bin/sh\n")
    _write(root / "etc/group", "root:x:0:\n")


def build_trees(docker: Path, enroot: Path) -> None:
    """Writes two directories with an entry point, in Apptainer's format and in enroot's."""
    for root in (docker, enroot):
        _build_base(root)
    _write(docker / ".singularity.d/env/10-docker2singularity.sh", DOCKER_ENV)
    _write(docker / ".singularity.d/runscript", f"#!/bin/sh\n{ENTRY_POINT}")
    _write(enroot / "etc/environment", ENROOT_ENVIRONMENT)
    _write(enroot / "etc/rc", ENROOT_RC + ENTRY_POINT)


def build(apptainer: Path, out: Path) -> None:
    """Writes the same tree as `out`/test.sif and, in enroot's format, as `out`/test.sqsh."""
    root = out / "root"
    _build_base(root)
    compile_cuda = ["gcc", "-xc", "-", "-o", str(root / "opt/bin/load-cuda"), "-ldl"]
    subprocess.run(compile_cuda, input=CUDA_PROGRAM, text=True, check=True)
    for program in mpi_programs.build(out):
        _copy_with_libraries(program, root, f"/opt/bin/{program.name}")

    docker_env = root / ".singularity.d/env/10-docker2singularity.sh"
    _write(docker_env, DOCKER_ENV)
    fast = ["-noI", "-noD", "-noF"]
    build_sif = ["--silent", "build", f"--mksquashfs-args={' '.join(fast)}"]
    env = {**os.environ, "PATH": f"{apptainer.parent}:/usr/bin:/bin"}  # for mksquashfs
    subprocess.run([apptainer, *build_sif, out / "test.sif", root], env=env, check=True)

    shutil.rmtree(root / ".singularity.d")
    _write(root / "etc/environment", ENROOT_ENVIRONMENT)
    _write(root / "etc/rc", ENROOT_RC)
    squash = ["mksquashfs", root, out / "test.sqsh", "-quiet", "-no-progress", *fast]
    subprocess.run(list(map(str, squash)), env=env, check=True)
