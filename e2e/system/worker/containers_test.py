#!/usr/bin/env python3
"""Jobs in containers, with the real Apptainer. The variable APPTAINER names it."""

import json
import os
import shutil
import signal
from pathlib import Path

import image
import machine
import mpi_programs
from machine import BIN, HOME, TOP, UID, ClusterTest, as_root, wait_until

SIF = TOP / "images/test.sif"
SQSH = TOP / "images/test.sqsh"
SRUN = f"srun --quiet --container-image={SIF}"
# Counts signals. Its trap for TERM needs a file of the image that nothing has read before.
TRAPS = """#!/bin/sh
trap 'echo USR1 >> signals' USR1
trap 'sleep 1; in-image >> signals; exit 3' TERM
: > signals
while :; do sleep 0.1 & wait; done 2> /dev/null
"""
# A driver library and tool, which Apptainer finds through the loader's cache and PATH.
FAKE_DRIVER = f"""
mknod -m 666 /dev/nvidia0 c 195 0; mknod -m 666 /dev/nvidia1 c 195 1
mkdir {TOP}/driver
gcc -shared -Wl,-soname,libcuda.so.1 -o {TOP}/driver/libcuda.so.1 -x c /dev/null
ldconfig -X -i -C {TOP}/ld.so.cache {TOP}/driver
mount --bind {TOP}/ld.so.cache /etc/ld.so.cache
printf '#!/bin/sh\\necho fake driver\\n' > {BIN}/nvidia-smi; chmod +x {BIN}/nvidia-smi
"""


class ContainersTest(ClusterTest):
    @classmethod
    def setUpClass(cls) -> None:
        apptainer = shutil.which(os.environ.get("APPTAINER", "apptainer"))
        if apptainer is None:
            raise FileNotFoundError("Apptainer was not found; see docs/internals/testing.md")
        super().setUpClass()
        image.build(Path(apptainer), TOP / "images")
        as_root(FAKE_DRIVER)
        for name in ("n1", "n2"):
            cls.start_worker(
                name, f"--container-runtime={apptainer}", f"--container-dir={TOP}/containers"
            )

    def fails(self, script: str, message: str) -> None:
        result = self.attempt(script)
        self.assertNotEqual(result.returncode, 0, result.stdout)
        self.assertIn(message, result.stdout)

    def test_every_command_runs_its_job_in_the_image(self) -> None:
        (HOME / "job.sh").write_text(f'#!/bin/sh\n#SBATCH --container-image={SIF}\n"$1"\n')
        (HOME / "xce.sh").write_text(f'#!/bin/sh\n#XCE --container-image {SIF}\n"$1"\n')
        for script in [
            f"{SRUN} in-image",
            "sbatch --quiet --wait -o out job.sh in-image; cat out",
            f"salloc --quiet --container-image={SIF} srun in-image",
            "xce submit --quiet --wait -o out xce.sh in-image > /dev/null; cat out",
            "xce run --quiet --container-image ../images/test.sqsh -- in-image",
            f"sbatch --quiet --wait -o out --wrap '{SRUN} in-image'; cat out",
            f"xce alloc --quiet -- sh -c 'xce run -J $XCE_JOB_ID --tasks 1 --container-image {SIF} "
            "-- in-image'",
        ]:
            with self.subTest(script):
                self.assertEqual(self.sh(f"rm -f out; {script}"), "in the image")

    def test_rest_runs_a_job_in_the_image(self) -> None:
        url = f"http://{self.serve('xce_apiserver')}"
        wait_until("the API server", lambda: not self.attempt(f"curl -f {url}/readyz").returncode)
        job = {
            "command": ["sh", "-c", "in-image > /out/rest"],
            "container_image": str(SIF),
            "container_mounts": [f"{HOME}:/out"],
            "work_dir": str(HOME),
        }
        post = f"curl -s {url}/api/v1/jobs --json"
        self.wait_for_state(json.loads(self.sh(f"{post} '{json.dumps(job)}'"))["id"], "COMPLETED")
        self.assertEqual(self.sh("cat rest"), "in the image")
        job["container_mounts"] = ["out"]
        self.assertIn("invalid container mount 'out'", self.sh(f"{post} '{json.dumps(job)}'"))

    def test_runs_as_the_user_in_the_jobs_cgroup(self) -> None:
        uid, cgroups = self.sh(f"{SRUN} sh -c 'id -u; cat /proc/self/cgroup'").split("\n", 1)
        self.assertEqual(uid, str(UID))
        if self.host("n1")["enforces"]["memory"] == "cgroup":
            self.assertRegex(cgroups, r"/job\.\d+\.1\.\d+/step\.")
        self.assertEqual(self.sh(f"{SRUN} --container-remap-root id -u"), "0")

    def test_mounts_and_working_directory(self) -> None:
        self.sh("mkdir -p 'a \"b\"' out; echo text > 'a \"b\"/file'; touch in-home")
        mounts = "--container-mounts='./a \"b\":/in:ro,./out:/new/out' --container-workdir=/new/out"
        script = "cat /in/file > copy; ! touch /in/file 2> /dev/null; ! test -e ~/in-home; pwd"
        self.assertEqual(self.sh(f"{SRUN} {mounts} sh -ec '{script}'"), "/new/out")
        self.assertEqual(self.sh("cat out/copy"), "text")
        self.assertEqual(self.sh(f"{SRUN} sh -c 'test -e ~/in-home || pwd'"), "/")
        self.assertEqual(self.sh(f"{SRUN} --container-mount-home sh -c 'echo in-*'"), "in-home")
        self.assertEqual(self.sh(f"srun --quiet --container-image={SQSH} sh -c pwd"), "/opt")

    def test_the_images_variables_win_unless_they_are_named(self) -> None:
        show = """sh -c 'echo "$COLOR|$OTHER|$1"' sh '$(id) "x"'"""
        values = """COLOR='job $(id),"x"' OTHER='`id`'"""
        for path, color in [(SIF, "image"), (SQSH, "image $x")]:
            srun = f"{values} srun --quiet --container-image={path}"
            self.assertEqual(self.sh(f"{srun} {show}"), f'{color}|`id`|$(id) "x"')
            self.assertEqual(
                self.sh(f"{srun} --container-env=COLOR {show}"), 'job $(id),"x"|`id`|$(id) "x"'
            )

    def test_only_a_named_container_keeps_its_changes(self) -> None:
        self.sh(f"{SRUN} sh -c '! test -e /new && touch /new'; {SRUN} sh -c '! test -e /new'")
        self.fails(f"{SRUN} --container-readonly touch /new", "Read-only file system")
        self.sh(f"{SRUN} -w n1 -n 2 --container-name=kept sh -c 'echo $XCE_RANK >> /ranks'")
        reuse = "srun --quiet -w n1 --container-name=kept"
        self.assertCountEqual(self.sh(f"{reuse} cat /ranks").split(), ["0", "1"])
        self.sh("sbatch --wait -w n1 --container-name=kept --container-mount-home --wrap ': > sb'")
        self.assertTrue((HOME / "sb").exists())
        self.fails(f"{reuse} --container-readonly touch /new", "Read-only file system")
        self.fails(f"{reuse} --container-image={SQSH} id", "was created from a different image")

    def test_each_task_gets_its_gpu_and_the_driver(self) -> None:
        script = "echo $CUDA_VISIBLE_DEVICES $(nvidia-smi) $(load-cuda)"
        for options in [f"{SIF}", f"{SQSH}", f"{SQSH} --container-name=gpu"]:
            srun = f"srun --quiet -N 1 -n 2 --gpus-per-task 1 --container-image={options}"
            self.assertCountEqual(
                self.sh(f"{srun} sh -c '{script}'").splitlines(),
                [f"{gpu} fake driver loaded" for gpu in (0, 1)],
            )
        self.assertEqual(self.sh(f"{SRUN} sh -c 'echo \"<$CUDA_VISIBLE_DEVICES>\"'"), "<>")

    def test_tasks_in_pytorch_images_get_their_ranks(self) -> None:
        for path in (SIF, SQSH):
            srun = f"srun --quiet -N 2 --ntasks-per-node 2 --container-image={path}"
            ranks = self.sh(f"{srun} sh -c 'echo $RANK/$LOCAL_RANK'").split()
            self.assertCountEqual(ranks, ["0/0", "1/1", "2/0", "3/1"])

    def test_exit_codes_and_input_pass_through(self) -> None:
        self.assertEqual(self.attempt(f"{SRUN} sh -c 'exit 42'").returncode, 42)
        self.assertEqual(self.attempt(f"{SRUN} missing").returncode, 127)
        self.assertEqual(self.sh(f"echo text | {SRUN} cat"), "text")
        self.assertEqual(self.sh(f"{SRUN} --pty sh -c 'test -t 0 && in-image'"), "in the image")
        job_id = self.submit(f"--container-image {SIF} -- sh -c 'kill -USR2 $$'")
        self.wait_for_state(job_id, "FAILED")
        self.assertEqual(self.job(job_id)["exit_signal"], signal.SIGUSR2)

    def test_signals_arrive_once_and_the_image_stays_mounted(self) -> None:
        signals = HOME / "signals"
        (HOME / "traps").write_text(TRAPS)
        options = f"--container-image={SIF} --container-mount-home"
        step = f"--wrap 'echo $$ > pid; exec srun {options} sh traps'"
        for job, send, stop in [
            (f"{options} traps", "scancel --full --signal USR1 {}", "scancel {}"),
            (f"{options} traps", "scancel --batch --signal USR1 {}", "scancel {}"),
            (step, "scancel --signal USR1 {}", "scancel --signal TERM {}"),
            (step, "kill -USR1 $(cat pid)", "scancel --signal TERM {}"),
        ]:
            with self.subTest(send):
                signals.unlink(missing_ok=True)
                job_id = self.sh(f"sbatch --parsable {job}")
                self.addCleanup(self.attempt, f"xce kill {job_id}; xce wait {job_id}")
                wait_until("the traps", signals.exists)
                self.sh(send.format(job_id))
                wait_until("the signal", signals.read_text)
                self.attempt(f"{stop.format(job_id)}; xce wait {job_id}")
                self.assertEqual(signals.read_text(), "USR1\nin the image\n")

    def mpi_command(self, options: str, task: str, pmix: str = "") -> str:
        # The libraries load plugins, which the image does not have.
        plugins = "/usr/lib,/usr/share,/etc/openmpi,/etc/alternatives"
        if mpi_programs.PREFIXES:
            plugins += f",{mpi_programs.PREFIXES}"
        options += f" --container-image={SIF} --container-mounts={plugins}"
        # Containers get a setting for UCX's TCP transport, which LOOPBACK leaves out.
        return f"UCX_WARN_UNUSED_ENV_VARS=n {mpi_programs.srun(options, task, pmix)}"

    def test_mpi_ranks_on_two_hosts_communicate(self) -> None:
        for program, mpi in mpi_programs.SUMS.items():
            for pmix in ("", "3.2") if mpi == "pmix" and mpi_programs.PREFIXES else ("",):
                with self.subTest(program=program, pmix=pmix):
                    options = f"-N 2 --ntasks-per-node 2 --mpi={mpi}"
                    for user in ("", "--container-remap-root"):
                        command = self.mpi_command(f"{options} {user}", program, pmix)
                        self.assertEqual(self.sh(command), "sum 6, 2 here")
                    result = self.attempt(self.mpi_command(options, f"{program} abort", pmix))
                    self.assertEqual(result.returncode, 7, result.stdout)

    def test_mpi_sessions_create_communicators_and_abort(self) -> None:
        for program, mpi in mpi_programs.SESSIONS.items():
            pmix = "5.0" if mpi == "pmix" else ""
            for hosts in (1, 2):
                with self.subTest(program=program, hosts=hosts):
                    options = f"-N {hosts} -n 4 --mpi={mpi}"
                    output = self.sh(self.mpi_command(options, program, pmix))
                    self.assertEqual(output, "sums 6 2 1")
                    result = self.attempt(self.mpi_command(options, f"{program} abort", pmix))
                    self.assertEqual(result.returncode, 7, result.stdout)

    def test_errors_name_their_cause(self) -> None:
        (HOME / "junk.sif").write_text("not an image")
        for options, message in [
            ("--container-image=./no.sif", f"cannot read the image {HOME}/no.sif: No such file"),
            ("--container-image=./junk.sif", "image format not recognized"),
            ("--container-name=unknown", "there is no container named unknown"),
            (f"--container-image={SIF} --container-mounts=/no", "cannot mount /no: No such file"),
            (f"--container-image={SIF} --container-workdir=/no", "change to the directory /no"),
            ("--container-mounts=/tmp", "require a container image or a container name"),
        ]:
            for command in ("srun", "xce run"):
                with self.subTest(f"{command} {options}"):
                    self.fails(f"{command} {options} -- id", message)


if __name__ == "__main__":
    machine.main()
