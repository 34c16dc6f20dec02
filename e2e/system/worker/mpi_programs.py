"""Builds mpi_clients/ with the real libraries.

Debian's libraries are always used. MPI_PREFIXES may name the directory of tools/mpi/fetch.sh, which
has more.
"""

import os
import subprocess
from pathlib import Path

SOURCES = Path("e2e/system/worker/mpi_clients")
PREFIXES = os.environ.get("MPI_PREFIXES", "")
# The value of --mpi for each build of sum.c or its equivalent, and for each build of sessions.c.
SUMS = {"sum.pmi2": "pmi2", "sum.mpich": "pmi2", "sum.openmpi": "pmix"}
SESSIONS = {"sessions.mpich": "pmi2"}
if PREFIXES:
    SUMS |= {"sum.mpich5": "pmi2", "sum.openmpi5": "pmix"}
    SESSIONS |= {"sessions.mpich5": "pmi2", "sessions.openmpi5": "pmix"}
# The prefix of each PMIx library that the hosts can use instead of Debian's 4.2.2.
PMIX_PREFIXES = {"3.2": "pmix3.2", "4.2.8": "pmix4.2.8", "5.0": "openmpi5", "6.1": "pmix6"}
LOOPBACK = (
    "OMPI_MCA_btl=self,vader,tcp OMPI_MCA_btl_tcp_if_include=lo OMPI_MCA_pml=ob1 "
    "OMPI_MCA_mpi_yield_when_idle=1 UCX_TLS=self,sm"
)
# Open MPI 4 names its shared-memory files after the machine, which the test's hosts share.
OWN_MEMORY = (
    "sh -c 'dir=/dev/shm/$XCE_HOST; mkdir -p $dir; "
    "exec env OMPI_MCA_btl_vader_backing_directory=$dir $*' sh"
)


def srun(options: str, command: str, pmix: str = "") -> str:
    """Returns a command line in which xce_step, but no task, gets that key of PMIX_PREFIXES."""
    library_path = f"{PREFIXES}/{PMIX_PREFIXES[pmix]}/lib" if pmix else ""
    task = f"env -u LD_LIBRARY_PATH {OWN_MEMORY} {command}"
    return f"{LOOPBACK} LD_LIBRARY_PATH={library_path} srun --quiet {options} {task}"


def _flags(prefix: str) -> list[str]:
    top = f"{PREFIXES}/{prefix}"
    return [f"-I{top}/include", f"-L{top}/lib", f"-Wl,-rpath,{top}/lib"]


def build(out: Path) -> list[Path]:
    """Writes the programs to `out` and returns their paths."""
    commands = {}
    for name in SUMS | SESSIONS:
        source, library = name.split(".")
        if library == "pmi2":
            commands[name] = ["gcc", "pmi2.c", "-lpmi2"]
        elif library in ("mpich", "openmpi"):
            commands[name] = [f"mpicc.{library}", f"{source}.c"]
        else:
            commands[name] = ["gcc", f"{source}.c", *_flags(library), "-lmpi"]
    if PREFIXES:
        commands["pmix_group"] = ["gcc", "pmix_group.c", *_flags("pmix4.2.8"), "-lpmix"]
    for name, command in commands.items():
        subprocess.run([*command, "-o", out / name], cwd=SOURCES, check=True)
    return [out / name for name in commands]
