"""Builds mpi_clients/ with the real libraries. OPENMPI5 may name a prefix that has Open MPI 5."""

import os
import subprocess
from pathlib import Path

SOURCES = Path("e2e/worker/mpi_clients")
OPENMPI5 = os.environ.get("OPENMPI5", "")
# The value of --mpi for each build of sum.c or its equivalent.
SUMS = {"sum.pmi2": "pmi2", "sum.mpich": "pmi2", "sum.openmpi": "pmix"}
if OPENMPI5:
    SUMS["sum.openmpi5"] = "pmix"
LOOPBACK = (
    "OMPI_MCA_btl=self,vader,tcp OMPI_MCA_btl_tcp_if_include=lo OMPI_MCA_pml=ob1 "
    "OMPI_MCA_mpi_yield_when_idle=1 UCX_TLS=self,sm"
)
# Open MPI 4 names its shared-memory files after the machine, which the test's hosts share.
OWN_MEMORY = (
    "sh -c 'dir=/dev/shm/$XCE_HOST; mkdir -p $dir; "
    "exec env OMPI_MCA_btl_vader_backing_directory=$dir $*' sh"
)


def build(out: Path) -> list[Path]:
    """Writes the programs to `out` and returns their paths."""
    commands = {
        "sum.pmi2": ["gcc", "pmi2.c", "-lpmi2"],
        "sum.mpich": ["mpicc.mpich", "sum.c"],
        "sum.openmpi": ["mpicc.openmpi", "sum.c"],
    }
    if OPENMPI5:
        flags = [f"-I{OPENMPI5}/include", f"-L{OPENMPI5}/lib", f"-Wl,-rpath,{OPENMPI5}/lib"]
        commands["sum.openmpi5"] = ["gcc", "sum.c", *flags, "-lmpi"]
    for name, command in commands.items():
        subprocess.run([*command, "-o", out / name], cwd=SOURCES, check=True)
    return [out / name for name in commands]
