#!/usr/bin/env python3
"""Real MPI clients on two hosts. PMIX_LIBRARY_PATH may name a directory with another libpmix."""

import os

import machine
import mpi_programs
from machine import BIN, ClusterTest

LIBRARY_PATH = os.environ.get("PMIX_LIBRARY_PATH", "")


def srun(options: str, command: str) -> str:
    """Returns a command line in which only xce_step gets the other libpmix."""
    variables = f"{mpi_programs.LOOPBACK} LD_LIBRARY_PATH={LIBRARY_PATH}"
    task = f"env -u LD_LIBRARY_PATH {mpi_programs.OWN_MEMORY} {command}"
    return f"{variables} srun --quiet {options} {task}"


class MpiTest(ClusterTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        mpi_programs.build(BIN)
        for name in ("n1", "n2"):
            cls.start_worker(name)

    def test_ranks_communicate_and_find_their_neighbors(self) -> None:
        for program, mpi in mpi_programs.SUMS.items():
            with self.subTest(program):
                output = self.sh(srun(f"-N 2 --ntasks-per-node 2 --mpi={mpi}", program))
                self.assertEqual(output, "sum 6, 2 here")

    def test_srun_exits_with_the_code_of_an_abort(self) -> None:
        for program, mpi in mpi_programs.SUMS.items():
            with self.subTest(program):
                result = self.attempt(srun(f"-N 2 -n 2 --mpi={mpi}", f"{program} abort"))
                self.assertEqual(result.returncode, 7, result.stdout)

    def test_a_step_without_srun_exits_with_the_code_of_an_abort(self) -> None:
        self.assertEqual(self.attempt("XCE_STEP_TASKS=2 xce_step -- sum.pmi2 abort").returncode, 7)

    def test_pmi2_serves_a_single_task(self) -> None:
        self.assertEqual(self.sh(srun("--mpi=pmi2", "sum.pmi2")), "sum 0, 1 here")

    def test_pmix_uses_the_workers_name(self) -> None:
        self.assertEqual(self.sh(srun("-w n2 --mpi=pmix", "printenv PMIX_HOSTNAME")), "n2")

    def test_pmix_needs_only_functions_of_version_3(self) -> None:
        symbols = self.sh(f"nm -D --undefined-only {BIN}/xce_pmix.so")
        self.assertNotRegex(symbols, r"PMIx_(?!server_|Error_string|Get_version)| pmix_")


if __name__ == "__main__":
    machine.main()
