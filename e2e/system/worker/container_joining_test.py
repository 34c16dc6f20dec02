#!/usr/bin/env python3
"""Steps that join named containers, and the command lines of launchers that rely on that.

The runtime is the Apptainer that the variable APPTAINER names, or else apptainer_stand_in.sh.
"""

import os
import shutil
from pathlib import Path

import image
import machine
from machine import BIN, HOME, TOP, UID, ClusterTest, wait_until
from tiers import nightly_case

APPTAINER = os.environ.get("APPTAINER")
IMAGE = TOP / "image"
ENROOT_IMAGE = TOP / "enroot-image"
PID_OF = """$(enroot list -f | awk '$1 == "pyxis_{}" {{print $2}}')"""


class ContainerJoiningTest(ClusterTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        image.build_trees(IMAGE, ENROOT_IMAGE)
        (BIN / "enroot").symlink_to("xce-slurm")
        runtime = APPTAINER or shutil.copy("e2e/system/worker/apptainer_stand_in.sh", BIN)
        for name in ("n1", "n2"):
            folder = TOP / "containers" / name
            folder.mkdir()
            folder.chmod(0o1777)
            cls.start_worker(name, f"--container-runtime={runtime}", f"--container-dir={folder}")

    def allocate(self, options: str = "-w n1") -> str:
        """Starts a job, and returns the beginning of a command line for its steps."""
        job_id = self.sh(f"sbatch --parsable {options} --wrap 'sleep 600'")
        self.addCleanup(self.attempt, f"xce kill {job_id}; xce wait {job_id}")
        self.wait_for_state(job_id, "RUNNING")
        return f"srun --quiet --overlap --jobid={job_id}"

    def keep_running(self, srun: str, name: str, options: str = "", hosts: int = 1) -> None:
        """Starts a step that stays in the container. It sees the directory `name` as /data."""
        short = name.split(":")[0]
        self.sh(
            f"mkdir -p {short}; rm -f {short}/*; {srun} --container-name={name} {options} "
            f"--container-mounts=./{short}:/data "
            f"bash -c 'echo $$ > /data/$XCE_HOST; sleep 600; :' > {short}.log 2>&1 &"
        )
        folder = HOME / short
        wait_until(name, lambda: sum(bool(file.read_text()) for file in folder.iterdir()) == hosts)

    def fails(self, script: str, message: str) -> None:
        result = self.attempt(script)
        self.assertNotEqual(result.returncode, 0, result.stdout)
        self.assertIn(message, result.stdout)

    def test_a_step_joins_if_the_container_has_what_it_asks_for(self) -> None:
        srun = self.allocate()
        self.keep_running(srun, "box", f"--container-image={IMAGE}")
        show = "sh -c 'test -s /data/n1 && echo joined $COLOR || echo apart $COLOR'"
        for options, expected in [
            ("box", "joined image"),
            ("box:exec --container-mounts=./box:/data", "joined image"),
            ("box:no_exec", "apart image"),
            ("box --container-mounts=./box:/other", "apart image"),
            ("box --container-readonly", "apart image"),
        ]:
            with self.subTest(options):
                self.assertEqual(self.sh(f"{srun} --container-name={options} {show}"), expected)
        job_id = srun.split("=")[1]
        native = f"xce run --quiet --job {job_id} --container-name box:exec -- {show}"
        self.assertEqual(self.sh(native), "joined image")
        self.fails(f"{srun} --container-name=box --container-readonly touch /new", "Read-only")
        for options, message in [
            ("box:exec --container-mounts=./box:/other", f"without the mount {HOME}/box:/other"),
            ("box:exec --container-remap-root", "without --container-remap-root"),
            (f"box:create --container-image={IMAGE}", "the container box already exists"),
            ("other:exec", "the container other is not running in this job"),
            ("other:create", "requires a container image"),
            ("box:join", "must be auto, create, exec or no_exec"),
        ]:
            with self.subTest(options):
                self.fails(f"{srun} --container-name={options} id", message)

    def test_steps_join_the_container_of_their_batch_script(self) -> None:
        self.sh("mkdir batch")
        options = f"--container-image={IMAGE} --container-name=batch:create"
        srun = self.allocate(f"-w n1 {options} --container-mounts=./batch:/data")
        join = f"{srun} --container-name=batch:exec touch /data/joined"
        wait_until("the container", lambda: self.attempt(join).returncode == 0)
        self.assertTrue((HOME / "batch/joined").exists())
        self.sh(f"{srun} test -s /.xce-script")  # with the job's options

    def test_a_joining_step_keeps_its_own_cgroup_and_ends_alone(self) -> None:
        srun = self.allocate()
        self.keep_running(srun, "own", f"--container-image={IMAGE}")
        script = "echo $$ $SLURM_JOB_ID.$SLURM_STEP_ID > /data/joined; sleep 600"
        self.sh(f"{srun} --container-name=own:exec sh -c '{script}' > joined.log 2>&1 &")
        joined = HOME / "own/joined"
        wait_until("the step", lambda: joined.exists() and joined.read_text())
        pid, step = joined.read_text().split()
        first = Path("/proc", (HOME / "own/n1").read_text().strip())
        second = Path("/proc", pid)
        self.assertEqual((first / "ns/mnt").readlink(), (second / "ns/mnt").readlink())
        if self.host("n1")["enforces"]["memory"] == "cgroup":
            cgroups = (second / "cgroup").read_text()
            self.assertRegex(cgroups, rf"/job\.{step.split('.')[0]}\.1\.\d+/step\.")
            self.assertNotEqual(cgroups, (first / "cgroup").read_text())
        self.sh(f"scancel {step}")
        wait_until("the step's end", lambda: not second.exists())
        self.sh(f"{srun} --container-name=own:exec touch /kept")
        self.sh(f"scancel {step.split('.')[0]}")
        wait_until("the container's end", lambda: not first.exists())
        self.sh("srun --quiet -w n1 --container-name=own test -e /kept")

    def test_another_job_cannot_join(self) -> None:
        self.keep_running(self.allocate(), "mine", f"--container-image={IMAGE}")
        pid = (HOME / "mine/n1").read_text().strip()
        srun = self.allocate()
        self.fails(f"{srun} --container-name=mine:exec id", "is not running in this job")
        self.sh(f"{srun} --container-name=mine sh -c '! test -e /data/n1'")
        self.assertIn("pyxis_mine", self.sh(f"{srun} enroot list -f").splitlines())
        self.fails(f"{srun} enroot exec {pid} id", "is in another job's container")
        self.fails(f"{srun} enroot remove -f pyxis_mine", "is running in another job")
        as_root = self.admin(f"enroot exec {pid} id 2>&1 || true")
        self.assertIn("is not in one of your named containers", as_root)

    def restart_controller(self, folder: str, *, restores: bool = False) -> None:
        if restores:
            self.admin(f"xce cluster backup {TOP}/{folder}.backup")
        name = next(name for name in self.launcher.daemons if name.startswith("xce_controller"))
        self.launcher.kill(name)
        flags = f"--single --listen {self.env['XCE_MASTERS']} --data-dir={TOP}/{folder}"
        flags = " ".join(self.arguments("xce_controller", flags))
        if restores:
            self.admin(f"xce_controller {flags} --restore {TOP}/{folder}.backup 2>&1")
        self.launcher.start(name, "xce_controller", *flags.split())

    def test_a_job_keeps_its_container_through_disruptions(self) -> None:
        self.sh("mkdir kept")
        options = f"--container-image={IMAGE} --container-name=kept:create"
        srun = self.allocate(f"-w n1 --requeue {options} --container-mounts=./kept:/data")
        join = f"{srun} --container-name=kept:exec touch /data/joined"
        wait_until("the container", lambda: self.attempt(join).returncode == 0)
        other = self.allocate()
        self.keep_running(other, "stepped", f"--container-image={IMAGE}")
        for folder, restores in [("ctl", False), ("first", True), ("second", True)]:
            self.restart_controller(folder, restores=restores)
            wait_until(folder, lambda: self.attempt(f"{other} true").returncode == 0)
            self.sh(join)
            self.sh(f"{other} --container-name=stepped test -s /data/n1")
            (HOME / "enter.sh").write_text(f"enroot exec {PID_OF.format('stepped')} id\n")
            self.sh(f"{other} bash enter.sh")
            self.fails(f"{other} --container-name=kept:exec id", "is not running in this job")
        job_id = srun.split("=")[1]
        attempt = self.job(job_id)["attempt"]
        self.sh(f"xce requeue {job_id}")
        wait_until("the next attempt", lambda: self.job(job_id)["attempt"] > attempt)
        wait_until("its container", lambda: self.attempt(join).returncode == 0)

    def test_a_named_container_has_the_sites_binds(self) -> None:
        self.sh("mkdir site; touch site/file")
        srun = f"srun --quiet -w n1 --container-image={IMAGE} --container-name=bound"
        self.sh(f"APPTAINER_BINDPATH={HOME}/site:/by/variable {srun} test -e /by/variable/file")
        settings = BIN / "apptainer_stand_in.sh.conf"
        text = f"bind path = {HOME}/site:/by/settings\n"
        settings.write_text(text)
        self.addCleanup(settings.unlink)
        if APPTAINER:
            real = Path(APPTAINER).parent.parent / "etc/apptainer/apptainer.conf"
            settings.write_text(real.read_text() + text)
            machine.as_root(f"mount --bind {settings} {real}")
            self.addCleanup(machine.as_root, f"umount {real}")
        self.sh(f"{srun} test -e /by/settings/file")

    def test_a_mount_point_below_an_absolute_link_is_created_in_the_container(self) -> None:
        self.sh("mkdir linked; touch linked/file")
        srun = f"srun --quiet -w n1 --container-image={IMAGE} --container-name=linked"
        self.sh(  # both targets exist on the host
            f"APPTAINER_BINDPATH={HOME}/linked:/var/system/sbin {srun} "
            "--container-mounts=./linked:/var/system/share cat /usr/sbin/file /usr/share/file"
        )

    def test_a_container_with_a_pid_namespace_runs_but_cannot_be_joined(self) -> None:
        srun = f"APPTAINER_PID=1 srun --quiet -w n1 --container-image={IMAGE} --container-name"
        self.sh(f"{srun}=pids touch /kept")
        self.sh(f"{srun}=pids test -e /kept")
        self.fails(f"{srun}=more-pids:create id", "its own PID namespace")

    def test_the_entry_point_gets_the_command(self) -> None:
        show = """sh -c 'echo "$ENTERED|$PWD|$1"' sh '$(id) "x"'"""
        for path in (IMAGE, ENROOT_IMAGE):
            for name in [f"--container-name={path.name}", *([""] if APPTAINER else [])]:
                srun = f"srun -Q -w n1 --container-image={path} {name} --container-workdir=/etc"
                with self.subTest(srun):
                    output = self.sh(f"{srun} --container-entrypoint {show}")
                    self.assertEqual(output, 'yes|/etc|$(id) "x"')
                    self.assertEqual(self.sh(f"{srun} {show}"), '|/etc|$(id) "x"')

    def start_as_skypilot(self, name: str, path: Path) -> str:
        """Starts a container on two hosts, and returns a command line that joins it on one."""
        srun = self.allocate("--nodes=2")
        each = f"{srun} --unbuffered --nodes=2 --ntasks-per-node=1"
        self.assertNotIn(f"pyxis_{name}", self.sh(f"{each} enroot list").split())
        options = "--container-remap-root --no-container-mount-home --container-writable"
        self.keep_running(each, f"{name}:create", f"--container-image={path} {options}", hosts=2)
        (HOME / "ready.sh").write_text(f"kill -0 {PID_OF.format(name)}\n")
        self.sh(f"{each} bash ready.sh")
        one = f"{srun} --unbuffered --chdir=/tmp --nodelist=n2 --nodes=1 --ntasks=1"
        return f"{one} --container-remap-root --container-name={name}:exec"

    def test_skypilot(self) -> None:
        self.sh(r"srun --help 2>&1 | grep -q '\[pyxis\]'")
        join = self.start_as_skypilot("sky", IMAGE)
        file = Path(f"/tmp/sky.{os.getpid()}")
        script = f"touch {file}; chown 42:4 {file}; echo $(id -u) ~ /data/*"
        self.assertEqual(self.sh(f"{join} bash -ec '{script}'"), "0 /root /data/n1 /data/n2")
        self.assertFalse(file.exists())
        self.assertEqual(self.sh(f"echo text | {join} cat"), "text")
        on_host = join.split(" --container")[0]
        self.sh(f"{join} sh -c 'mkdir -m 500 /closed; touch /closed/file'")
        self.sh(f"{on_host} enroot remove -f pyxis_sky")
        self.assertNotIn("pyxis_sky", self.sh(f"{on_host} enroot list").split())
        self.assertEqual(list((TOP / f"containers/n2/xce-containers-{UID}").glob(".removed*")), [])

    @nightly_case(selected=bool(APPTAINER))  # it needs Apptainer's mksquashfs
    def test_skypilot_stops_and_starts_a_cluster(self) -> None:
        join = self.start_as_skypilot("stopped", IMAGE)
        self.sh(f"{join} sh -c 'echo saved > ~/file'")
        self.sh(f"{join.split(' --container')[0]} enroot export -f -o ~/saved.sqsh pyxis_stopped")
        join = self.start_as_skypilot("started", HOME / "saved.sqsh")
        self.assertEqual(self.sh(f"{join} sh -c 'echo $(cat ~/file) $COLOR'"), "saved image")

    def test_nemo_run_with_ray(self) -> None:
        srun = f"{self.allocate()} --nodes=1 -w n1"
        options = (
            f"--container-image={IMAGE} --no-container-mount-home --mpi=pmix -A=team -p=batch "
            f"--container-mounts {HOME}:{HOME} --container-workdir={HOME} --ntasks=1"
        )
        self.keep_running(srun, "ray-head", options)
        output = self.sh(f"{srun} --container-name=ray-head --ntasks=1 cat /data/n1")
        self.assertEqual(output, (HOME / "ray-head/n1").read_text().strip())
        options = f"--no-container-mount-home --gpus=0 --container-workdir={HOME} --ntasks=1"
        output = self.sh(f"{srun} {options} --container-name=ray-head sh -c pwd")
        self.assertEqual(output, str(HOME))
        listing = self.sh(f"{srun} enroot list -f")
        pid = self.sh(f"echo '{listing}' | awk 'NR>1 && $2 ~ /^[0-9]+$/ {{print $2; exit}}'")
        output = self.sh(f"{srun} enroot exec {pid} bash -c 'in-image; pwd'")
        self.assertEqual(output, f"in the image\n{HOME}")

    def test_a_real_enroot_keeps_its_commands(self) -> None:
        self.fails("enroot import docker://a", "XCE does not have the command 'import'")
        (HOME / "real").mkdir()
        (HOME / "real/enroot").write_text("#!/bin/sh\necho real $*\n")
        (HOME / "real/enroot").chmod(0o755)
        for command in ("import docker://a", "remove -f own", "list"):
            output = self.sh(f"PATH=$PATH:~/real XCE_CONTAINER_DIR=~/real enroot {command}")
            self.assertEqual(output, f"real {command}")
        self.assertNotIn("[pyxis]", self.sh("PATH=~/real:$PATH srun --help"))


if __name__ == "__main__":
    machine.main()
