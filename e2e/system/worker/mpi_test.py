#!/usr/bin/env python3
"""Real MPI clients on one host and on several. ./dev test mpi adds clients and PMIx libraries."""

import itertools

import machine
import mpi_programs
from machine import BIN, ClusterTest, wait_until
from mpi_programs import srun
from tiers import nightly_case

needs_prefixes = nightly_case(selected=bool(mpi_programs.PREFIXES))


class MpiTest(ClusterTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        mpi_programs.build(BIN)
        for name in ("n1", "n2", "n3"):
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

    def test_a_step_ends_with_the_code_of_a_rank_that_dies(self) -> None:
        for program, mpi in mpi_programs.SUMS.items():
            with self.subTest(program):
                result = self.attempt(srun(f"-N 2 -n 2 --mpi={mpi}", f"{program} die"))
                self.assertEqual(result.returncode, 128 + 9, result.stdout)

    def test_open_mpi_fetches_remote_data_on_demand(self) -> None:
        # Not async_modex: without a barrier, Open MPI 4 fails at times, also under its own mpirun.
        settings = "OMPI_MCA_pmix_base_collect_data=0"
        command = srun("-N 2 --ntasks-per-node 2 --mpi=pmix", "sum.openmpi")
        self.assertEqual(self.sh(f"{settings} {command}"), "sum 6, 2 here")

    @needs_prefixes
    def test_open_mpi_works_with_each_pmix_on_the_hosts(self) -> None:
        programs = ("sum.openmpi", "sum.openmpi5")
        for pmix, program in itertools.product(mpi_programs.PMIX_PREFIXES, programs):
            with self.subTest(pmix=pmix, program=program):
                options = "-N 2 --ntasks-per-node 2 --mpi=pmix"
                version = self.sh(srun("--mpi=pmix", "printenv PMIX_VERSION", pmix))
                self.assertTrue(version.startswith(pmix), version)
                self.assertEqual(self.sh(srun(options, program, pmix)), "sum 6, 2 here")
                result = self.attempt(srun(options, f"{program} abort", pmix))
                self.assertEqual(result.returncode, 7, result.stdout)

    def test_sessions_create_communicators_and_abort(self) -> None:
        for program, mpi in mpi_programs.SESSIONS.items():
            libraries = ("4.2.8", "5.0") if mpi == "pmix" else ("",)
            # With three hosts, some communicators span two of them.
            for pmix, hosts in itertools.product(libraries, (1, 2, 3) if mpi == "pmix" else (1, 2)):
                with self.subTest(program=program, pmix=pmix, hosts=hosts):
                    options = f"-N {hosts} -n 4 --mpi={mpi}"
                    self.assertEqual(self.sh(srun(options, program, pmix)), "sums 6 2 1")
                    result = self.attempt(srun(options, f"{program} abort", pmix))
                    self.assertEqual(result.returncode, 7, result.stdout)

    @needs_prefixes
    def test_sessions_fail_with_the_reason_where_pmix_cannot_serve_them(self) -> None:
        for hosts, (pmix, message) in itertools.product(
            (1, 2),
            [
                ("3.2", "PMIx server does not support PMIx Group operations"),
                ("", "MPI Sessions need PMIx 4.2.8 to 5, but this host has OpenPMIx 4.2.2"),
                ("6.1", "MPI Sessions need PMIx 4.2.8 to 5, but this host has OpenPMIx 6.1"),
            ],
        ):
            with self.subTest(pmix=pmix, hosts=hosts):
                result = self.attempt(
                    srun(f"-N {hosts} -n 2 --mpi=pmix", "sessions.openmpi5", pmix)
                )
                self.assertNotEqual(result.returncode, 0, result.stdout)
                self.assertIn(message, result.stdout)

    @needs_prefixes
    def test_a_pmix_group_exchanges_data_among_some_hosts(self) -> None:
        # With PMIx 5.0.8, this client finds no group data under Open MPI's own mpirun either.
        for hosts in (1, 3):
            with self.subTest(hosts=hosts):
                command = srun(f"-N {hosts} -n 6 --mpi=pmix", "pmix_group", "4.2.8")
                self.assertEqual(self.sh(command), "sum 312")

    def test_a_step_without_srun_exits_with_the_code_of_an_abort(self) -> None:
        self.assertEqual(self.attempt("XCE_STEP_TASKS=2 xce_step -- sum.pmi2 abort").returncode, 7)

    def test_pmi2_serves_a_single_task(self) -> None:
        self.assertEqual(self.sh(srun("--mpi=pmi2", "sum.pmi2")), "sum 0, 1 here")

    def test_pmix_uses_the_workers_name(self) -> None:
        self.assertEqual(self.sh(srun("-w n2 --mpi=pmix", "printenv PMIX_HOSTNAME")), "n2")

    def test_open_mpi_leaves_no_temporary_files_after_an_abort(self) -> None:
        directory = self.sh("mktemp -d -p ~")
        for program, mpi in mpi_programs.SUMS.items():
            if mpi == "pmix":
                command = srun("-N 2 -n 2 --mpi=pmix", f"{program} abort")
                self.assertEqual(self.attempt(f"TMPDIR={directory} {command}").returncode, 7)
        wait_until("an empty directory", lambda: not self.sh(f"ls -A {directory}"))

    def test_pmix_needs_only_functions_of_version_3(self) -> None:
        symbols = self.sh(f"nm -D --undefined-only {BIN}/xce_pmix.so")
        self.assertNotRegex(symbols, r"PMIx_(?!server_|Error_string|Get_version)| pmix_")


if __name__ == "__main__":
    machine.main()
