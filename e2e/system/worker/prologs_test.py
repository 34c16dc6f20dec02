#!/usr/bin/env python3
"""Slow and failing prologs and epilogs. Each test has its own hosts."""

import subprocess

import machine
from machine import BIN, HOME, TOP, ClusterTest, wait_until

AT_PLACEMENT = "--prolog-at-placement"

# It waits while the file PROGRAM.slow exists, and fails while PROGRAM.fails exists.
# It leaves its environment in PROGRAM.JOB.RESTARTS.
PROGRAM = """#!/bin/sh
env > $0.$$ && mv $0.$$ $0.$SLURM_JOB_ID.$SLURM_JOB_RESTART_COUNT
while [ -e $0.slow ]; do sleep 0.05; done
[ ! -e $0.fails ] || { echo no scratch disk; exit 3; }
"""


def program(name: str) -> str:
    path = TOP / name
    if not path.exists():
        path.write_text(PROGRAM)
        path.chmod(0o755)
    return str(path)


class PrologsTest(ClusterTest):
    def worker(self, host: str, *more: str) -> subprocess.Popen[bytes]:
        options = (f"--{kind}={program(f'{host}.{kind}')}" for kind in ("prolog", "epilog"))
        return self.start_worker(host, *options, *more)

    def variables(self, name: str, job: str, restarts: int = 0) -> dict[str, str]:
        path = TOP / f"{name}.{job}.{restarts}"
        wait_until(str(path), path.exists)
        return dict(line.split("=", 1) for line in path.read_text().splitlines())

    def flag(self, name: str) -> None:
        (TOP / name).touch()
        self.addCleanup((TOP / name).unlink, missing_ok=True)

    def sbatch(self, arguments: str) -> str:
        # With ASan, srun alone needs more than 100 MB.
        return self.sh(f"sbatch --parsable --mem=1000 {arguments}").split()[-1]

    def shows(self, command: str, expected: str) -> None:
        script = f"xce-slurm 2> /dev/null {command}"
        wait_until(f"{command} to print {expected}", lambda: self.sh(script) == expected)

    def administer(self, command: str) -> subprocess.CompletedProcess[str]:
        name, *arguments = command.split()
        env = self.admin_env()
        return subprocess.run(
            [str(BIN / name), *arguments], env=env, capture_output=True, text=True, check=False
        )

    def test_prolog_at_placement_needs_a_prolog(self) -> None:
        result = self.administer(f"xcecd --jobs-as=ann --data-dir={TOP}/refused {AT_PLACEMENT}")
        self.assertEqual(result.returncode, 2)
        self.assertIn("requires --prolog", result.stderr)

    def test_failed_prolog_drains_its_host_and_holds_the_job(self) -> None:
        self.worker("a1")
        self.flag("a1.prolog.fails")
        job = self.sbatch("-w a1 --wrap true")
        self.shows(f"squeue -h -j {job} -o %T,%r", "PENDING,launch failed requeued held")
        self.shows("sinfo -hN -n a1 -o %T,%E", "drained,Prolog error")
        self.shows(
            f"sacct -DnP -j {job} -o state,exitcode | xargs", "REQUEUED|0:0 CANCELLED| PENDING|0:0"
        )
        self.assertIn("no scratch disk", self.job(job)["reason"])
        self.assertIn("no scratch disk", self.host("a1")["drain_reason"])
        (TOP / "a1.prolog.fails").unlink()
        self.assertEqual(self.administer("xce undrain a1").returncode, 0)
        self.sh(f"xce release {job}")
        self.wait_for_state(job, "COMPLETED")

    def test_failed_prolog_ends_a_job_that_cannot_restart(self) -> None:
        self.worker("b1")
        self.flag("b1.prolog.fails")
        job = self.sbatch("-w b1 --no-requeue --wrap true")
        self.wait_for_state(job, "FAILED")
        self.shows(f"sacct -XnP -j {job} -o state,exitcode", "CANCELLED by 0|0:0")

    def test_failed_prolog_on_another_host_holds_the_job(self) -> None:
        self.worker("c1", AT_PLACEMENT)
        self.worker("c2", AT_PLACEMENT)
        self.flag("c2.prolog.fails")
        job = self.sbatch("-N 2 -w c1,c2 --wrap 'sleep 600'")
        self.shows(f"squeue -h -j {job} -o %T,%r", "PENDING,launch failed requeued held")
        up = [host for host in ("c1", "c2") if self.host(host)["state"] == "UP"]
        self.assertEqual(up, ["c1"])

    def test_failed_prolog_before_a_step_holds_the_job(self) -> None:
        self.worker("s1")
        self.worker("s2")
        self.flag("s2.prolog.fails")
        job = self.sbatch("-N 2 -w s1,s2 --wrap 'srun true; sleep 600'")
        self.shows(f"squeue -h -j {job} -o %T,%r", "PENDING,launch failed requeued held")
        self.shows("sinfo -hN -n s1,s2 -o %T | xargs", "idle drained")

    def test_by_default_only_the_epilog_runs_without_a_process(self) -> None:
        for host in ("l1", "l2", "l3"):
            self.worker(host)
        script = "touch l.started; until [ -e l.go ]; do sleep .05; done; srun -N1 -n1 -w l2 true"
        job = self.sbatch(f"-N 3 -w l[1-3] --wrap '{script}; exit 3'")
        wait_until("the script", (HOME / "l.started").exists)
        self.assertEqual(list(TOP.glob(f"l[23].*.{job}.*")), [])
        self.sh(f"xce-slurm scontrol update JobId={job} JobName=renamed")
        (HOME / "l.go").touch()
        self.wait_for_state(job, "FAILED")
        self.assertEqual(self.variables("l2.prolog", job)["SLURM_JOB_NODELIST"], "l[1-3]")
        self.assertEqual(self.variables("l2.epilog", job)["SLURM_JOB_EXIT_CODE2"], "3:0")
        self.assertEqual(self.variables("l2.prolog", job)["SLURM_JOB_NAME"], "renamed")
        self.assertEqual(self.variables("l3.epilog", job)["SLURM_JOB_EXIT_CODE2"], "3:0")
        self.assertFalse((TOP / f"l3.prolog.{job}.0").exists())

    def test_every_host_gets_the_variables_of_the_whole_job_without_a_step(self) -> None:
        hosts = ("v1", "v2", "v3")
        for host in hosts:
            self.worker(host, AT_PLACEMENT, "--gres=gpu:2", "--features=fast")
        job = self.sbatch(
            "-N 3 -n 4 -w v[1-3] --gres=gpu:2 -C fast --comment='$(id) x' "
            "--export=ALL,LD_PRELOAD=/none,SLURM_JOB_LICENSES=forged "
            "--wrap 'until [ -e v.go ]; do sleep .05; done; exit 3'"
        )
        expected = {
            "SLURM_JOB_COMMENT": "$(id) x",
            "SLURM_JOB_CONSTRAINTS": "fast",
            "SLURM_JOB_GPUS": "0,1",
            "SLURM_JOB_NODELIST": "v[1-3]",
            "SLURM_JOB_NTASKS": "4",
            "SLURM_JOB_WORK_DIR": str(HOME),
            "SLURM_SCRIPT_CONTEXT": "prolog_slurmd",
            "LD_PRELOAD": None,
            "SLURM_JOB_LICENSES": None,
        }
        for host in hosts:
            seen = self.variables(f"{host}.prolog", job)
            self.assertEqual({name: seen.get(name) for name in expected}, expected)
        (HOME / "v.go").touch()
        expected |= {"SLURM_SCRIPT_CONTEXT": "epilog_slurmd", "SLURM_JOB_EXIT_CODE2": "3:0"}
        for host in hosts:
            seen = self.variables(f"{host}.epilog", job)
            self.assertEqual({name: seen.get(name) for name in expected}, expected)

    def test_hosts_of_a_heterogeneous_job_get_the_variables_of_their_part(self) -> None:
        self.worker("p1")
        self.worker("p2")
        job = self.sbatch("-w p1 : --mem=100 -w p2 -n 2 --wrap true")
        for offset, host in enumerate(("p1", "p2")):
            seen = self.variables(f"{host}.epilog", str(int(job) + offset))
            names = ("SLURM_HET_JOB_ID", "SLURM_HET_JOB_OFFSET", "SLURM_JOB_NODELIST")
            self.assertEqual([seen.get(name) for name in names], [job, str(offset), host])

    def test_each_attempt_has_its_own_programs_across_a_worker_restart(self) -> None:
        self.worker("r1")
        worker = self.worker("r2")
        job = self.sbatch("-N 2 -w r1,r2 --wrap 'srun true; touch r.started; sleep 600'")
        wait_until("the step", (HOME / "r.started").exists)
        worker.terminate()
        worker.wait()
        (TOP / f"r2.prolog.{job}.0").unlink()
        self.worker("r2")
        self.sh(f"xce-slurm scontrol requeue {job}")
        self.assertEqual(self.variables("r2.epilog", job)["SLURM_JOB_NODELIST"], "r[1-2]")
        self.variables("r2.prolog", job, restarts=1)
        self.assertFalse((TOP / f"r2.prolog.{job}.0").exists())
        self.sh(f"scancel {job}")

    def test_script_that_outlives_its_cancelled_steps_does_not_complete(self) -> None:
        # No order reaches the script's shepherd, so the controllers give its host up.
        script = "srun -N1 -n1 -w k2 sh -c 'touch k.started; exec sleep 600'; echo $?\n"
        script += "srun true; echo $?\n"
        (HOME / "k.sh").write_text(f"#!/bin/sh\nexec 2> /dev/null\n{script}touch k.done\n")
        first = self.worker("k1")
        self.worker("k2")
        job = self.sbatch("-N 2 -w k1,k2 -o k.out k.sh")
        wait_until("the step", (HOME / "k.started").exists)
        first.terminate()
        first.wait()
        self.sh(f"scancel {job}")
        wait_until("the script", (HOME / "k.done").exists)
        self.assertNotIn("0", (HOME / "k.out").read_text().split())
        self.worker("k1")
        self.wait_for_state(self.sbatch("-w k1 --wrap true"), "COMPLETED")
        self.wait_for_state(job, "KILLED")

    def test_job_is_running_during_its_prolog(self) -> None:
        self.worker("d1")
        self.flag("d1.prolog.slow")
        job = self.sbatch("-w d1 --wrap true")
        self.shows(f"squeue -h -t R -j {job} -o %T,%r", "RUNNING,None")
        self.shows(f"sacct -nP -j {job} -o state | xargs", "RUNNING RUNNING")

    def test_dependent_job_waits_for_every_epilog_across_a_worker_restart(self) -> None:
        self.worker("e1")
        worker = self.worker("e2")
        self.flag("e2.epilog.slow")
        job = self.sbatch("-N 2 -w e1,e2 --wrap 'srun true'")
        dependent = self.sbatch(f"-w e1 -d afterok:{job} --wrap '[ ! -e {TOP}/e2.epilog.slow ]'")
        self.shows("sinfo -hN -n e1,e2 -o %T,%C | xargs", "idle,0/8/0/8 completing,0/8/0/8")
        worker.terminate()
        worker.wait()
        self.worker("e2")
        self.shows(f"squeue -h -t CG -j {job} -o %T", "COMPLETING")
        self.shows(f"sacct -XnP -j {job} -o state", "COMPLETED")
        self.assertIn("is being killed", self.attempt(f"xce run --job {job} -- true").stdout)
        (TOP / "e2.epilog.slow").unlink()
        self.wait_for_state(dependent, "COMPLETED")

    def test_failed_epilog_returns_the_job_that_waited_for_it(self) -> None:
        self.worker("f1")
        self.flag("f1.epilog.slow")
        self.flag("f1.epilog.fails")
        first = self.sbatch("-w f1 --wrap true")
        self.shows(f"squeue -h -j {first} -o %t", "CG")
        second = self.sbatch("-w f1 --wrap true")
        self.wait_for_state(second, "STARTING")
        (TOP / "f1.epilog.slow").unlink()
        self.wait_for_state(first, "COMPLETED")
        self.wait_for_state(second, "PENDING")
        self.shows("sinfo -hN -n f1 -o %T,%E", "drained,Epilog error")

    def test_next_task_of_a_limited_array_waits_for_the_epilog(self) -> None:
        self.worker("h1")
        self.flag("h1.epilog.slow")
        self.sbatch("-J limited -w h1 -a 1-2%1 --wrap true")
        self.shows("squeue -h -n limited -o %t,%r | sort | xargs", "CG,None PD,Resources")

    def test_resuming_an_unhealthy_host_names_its_fault(self) -> None:
        self.flag("check.fails")
        options = (f"--data-dir={machine.data_dir('g1')}", f"--health-check={program('check')}")
        self.start("xcecd", "--name=g1", "--jobs-as=ann", *options)
        wait_until("the fault", lambda: "no scratch disk" in (self.host("g1").get("fault") or ""))
        for command in ("xce undrain g1", "xce-slurm scontrol update NodeName=g1 State=RESUME"):
            done = self.administer(command)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("no scratch disk", done.stderr)


if __name__ == "__main__":
    machine.main()
