#!/usr/bin/env python3
"""How workers call the container runtime, which is a stand-in here. See also containers_test."""

import machine
from machine import BIN, HOME, TOP, ClusterTest, wait_until

# The file "registry" is the remote image. A container prints its image and the runtime's options.
RUNTIME = r"""#!/bin/sh
if [ -n "$FAILURE" ]; then printf "$FAILURE" >&2; exit 255; fi
case $* in *docker://*) echo "$2" >> asked ;; esac
if [ "$2" = pull ]; then exec cp registry "$4"; fi
while [ "$2" != /bin/sh ]; do options="$options $1"; shift; done
echo "$(cat "$1")$options"
"""


class ContainerRuntimeTest(ClusterTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        (BIN / "apptainer").write_text(RUNTIME)
        (BIN / "apptainer").chmod(0o755)
        cls.sh("echo first > a.sif; echo second > b.sif")
        cls.start_worker("n1", f"--container-dir={TOP}/containers")

    def test_a_step_pulls_its_image_once(self) -> None:
        images = f"{TOP}/containers/*/.images/*.sif"
        srun = "srun --quiet -n 4 --container-image=registry.invalid#image id | cut -d ' ' -f 1"
        for version, files in [("old", 1), ("old", 1), ("new", 2)]:
            output = self.sh(f"rm -f asked; echo {version} > registry; {srun}")
            self.assertEqual(output.split(), [version] * 4)
            self.assertEqual(self.sh("cat asked"), "pull")
            self.assertEqual(len(self.sh(f"ls {images}").split()), files)
        self.sh(f"touch -d '2 days ago' {images}; {srun}")
        self.assertEqual(self.sh(f"cat {images}"), "new")

    def test_the_reason_is_the_runtimes_last_error(self) -> None:
        for output in [
            r"\033[91mERROR  : the cause\n\033[0m",
            r"ERROR: other\nFATAL:   the cause\n: exit status 255\n",
            r"other\nthe cause\n\n",
        ]:
            result = self.attempt(f"FAILURE='{output}' srun --container-image=a.sif id")
            self.assertIn("on host n1: the cause", result.stdout)

    def test_pyxis_variables_supply_missing_options(self) -> None:
        defaults = f"PYXIS_CONTAINER_REMAP_ROOT=1 PYXIS_CONTAINER_MOUNTS={HOME}:/in"
        self.assertEqual(self.sh(f"{defaults} srun --quiet echo host"), "host")
        defaults += " PYXIS_CONTAINER_IMAGE=a.sif"
        for command in ["srun --quiet id", "sbatch --quiet --wait -o out --wrap id; cat out"]:
            self.assertRegex(self.sh(f"{defaults} {command}"), "^first .*--fakeroot.*=/in")
        options = "--container-image=b.sif --no-container-remap-root --container-mounts=/tmp"
        output = self.sh(f"{defaults} srun --quiet {options} id")
        self.assertRegex(output, "^second ")
        self.assertNotRegex(output, "--fakeroot|=/in")
        for name, message in [("SAVE", "not supported"), ("READONLY", "expected 1 or 0")]:
            result = self.attempt(f"{defaults} PYXIS_CONTAINER_{name}=x srun id")
            self.assertIn(f"PYXIS_CONTAINER_{name}: {message}", result.stdout)

    def test_the_runtime_may_be_only_on_the_jobs_path(self) -> None:
        self.start_worker("modules", "--container-runtime=from-module")
        self.addCleanup(self.admin, "xce drain modules")
        self.assertFalse(self.host("modules")["lacks_container_runtime"])
        self.sh(f"mkdir module; ln -s {BIN}/apptainer module/from-module")
        srun = "srun --quiet -w modules --container-image=a.sif id"
        self.assertRegex(self.sh(f"PATH=$PATH:~/module {srun}"), "^first ")
        self.assertIn("the container runtime from-module was not found", self.attempt(srun).stdout)

    def test_a_job_waits_until_its_host_has_the_runtime(self) -> None:
        self.start_worker("bare", f"--container-runtime={BIN}/later")
        self.addCleanup(self.admin, "xce drain bare")
        self.assertTrue(self.host("bare")["lacks_container_runtime"])
        submit = "xce submit --hosts bare --container-image a.sif -o late -- id"
        self.assertIn("too few eligible hosts have a container runtime", self.sh(submit))
        job_id = self.submit("--hosts bare --container-image a.sif -o late -- id 2> /dev/null")
        wait_until("the reason", lambda: "runtime is missing on 1" in self.job(job_id)["reason"])
        (BIN / "later").symlink_to("apptainer")
        self.wait_for_state(job_id, "COMPLETED")


if __name__ == "__main__":
    machine.main()
