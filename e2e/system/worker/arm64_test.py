#!/usr/bin/env python3
"""The arm64 build under QEMU, beside the x86-64 one. tools/arm64/test.sh runs this in bazel-bin.

Each arm64 program is replaced by a script that emulates it, so the kernel needs no binfmt handler.
"""

import json
import os
import re
import shutil
import subprocess
import tarfile
import zipfile
from pathlib import Path
from typing import Any

import machine
from machine import BIN, HOME, TOP, ClusterTest, as_root, wait_until

SOURCE = Path(__file__).resolve().parents[3]
PACKAGES = Path(os.environ["ARM64_PACKAGES"])
TOOLCHAIN = TOP / "toolchain"
TARBALL = TOP / "xce"
BUILT = TOP / "built"  # has the layout that the format tests expect
FORMAT_TESTS = [f"e2e/features/formats/{name}_test" for name in ("schema", "replay", "kept")]
SMALL_CONTROLLER = (
    "e2e/features/formats/xce_controller_small"  # moves all but 10 jobs to its history
)
FORMAT_PROGRAMS = [
    SMALL_CONTROLLER,
    "cli/xce",
    "controller/xce_controller",
    "scheduler/xce_scheduler",
    "worker/shepherd/xce_shepherd",
    "worker/step/xce_step",
    "worker/xcecd",
]
LARGEST_PAGE = 0x10000  # of the kernels for Grace


def elf_files(tree: Path) -> list[Path]:
    files = [path for path in tree.rglob("*") if path.is_file() and not path.is_symlink()]
    return [path for path in files if path.read_bytes()[:4] == b"\x7fELF"]


def emulate(tree: Path) -> None:
    """Wraps each program. It stays in its directory, where other programs are looked up."""
    qemu = f"{TOOLCHAIN}/qemu/qemu-aarch64 -cpu neoverse-n1 -L {TOOLCHAIN}/root"
    for program in elf_files(tree):
        if ".so" not in program.name:
            real = program.rename(f"{program}.elf")
            program.write_text(f'#!/bin/sh\nexec {qemu} -0 "$0" {real} "$@"\n')
            program.chmod(0o755)


class Arm64Test(ClusterTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        TOOLCHAIN.mkdir()
        as_root(f"mount --bind {os.environ['ARM64_TOOLCHAIN']} {TOOLCHAIN}")
        as_root(f"tar -C {TOP} -xf {PACKAGES}/xce-*-linux-aarch64.tar.gz")
        for name in FORMAT_TESTS + FORMAT_PROGRAMS:
            (BUILT / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(Path(os.environ["ARM64_BUILT"], name), BUILT / name)
        shutil.copytree(SOURCE / "e2e/features/formats/kept", BUILT / "e2e/features/formats/kept")
        emulate(TARBALL)
        emulate(BUILT)
        (BIN / "scontrol").symlink_to("xce-slurm")
        cls.start_worker("x86")
        size = ["--cpus=8", "--memory-mb=16384"]
        directory = f"--data-dir={machine.data_dir('arm')}"
        cls.start(f"{TARBALL}/sbin/xcecd", "--name=arm", directory, "--jobs-as=ann", *size)
        wait_until("the arm64 worker", lambda: cls.host("arm").get("state") == "UP")

    def test_packages_hold_only_arm64_code_for_any_page_size(self) -> None:
        tree = TOP / "unpacked"
        tree.mkdir()
        debs = list(PACKAGES.glob("*_arm64.deb"))
        control = (SOURCE / "packaging/debian/control").read_text()
        self.assertEqual(len(debs), control.count("\nPackage: "))
        for deb in debs:
            as_root(f"dpkg-deb --extract {deb} {tree}/debs")
        [controller] = PACKAGES.glob("xce-controller_*")
        self.assertIn("librocksdb", as_root(f"dpkg-deb --field {controller} Depends"))
        [wheel] = PACKAGES.glob("*-manylinux_*_aarch64.whl")
        with zipfile.ZipFile(wheel) as wheel_archive:
            wheel_archive.extractall(tree / "wheel")
        [tarball] = PACKAGES.glob("*.tar.gz")
        with tarfile.open(tarball) as archive:
            archive.extractall(tree / "tarball")
        for kind in ("debs", "wheel", "tarball"):
            self.assertTrue(files := elf_files(tree / kind), kind)
            for file in files:
                headers = as_root(f"readelf --wide --file-header --segments {file}")
                self.assertIn("AArch64", headers, file)
                for offset, address in re.findall(r"LOAD +(\S+) (\S+)", headers):
                    self.assertEqual((int(address, 16) - int(offset, 16)) % LARGEST_PAGE, 0, file)
        loaded = as_root(f"{TOOLCHAIN}/tools/ldd {tree}/wheel/xce/lib/libxce.so.0")
        self.assertIn(f"=> {tree}/wheel/xce/lib/libxce-capnp", loaded)
        shutil.rmtree(tree)

    def test_formats_of_earlier_releases_are_read(self) -> None:
        release_0_1 = ["python3", "-B", f"{SOURCE}/e2e/features/formats/release_0_1_test.py"]
        for command in [*([test] for test in FORMAT_TESTS), release_0_1]:
            with self.subTest(command[-1]):
                done = subprocess.run(
                    command, cwd=BUILT, capture_output=True, text=True, check=False
                )
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                self.assertRegex(done.stdout + done.stderr, r"PASSED  \] [1-9]|Ran [1-9]")

    def test_an_arm64_worker_runs_and_kills_jobs(self) -> None:
        script = "sh -c 'echo $XCE_HOST $(id -un); cat /proc/$PPID/cmdline; exit 3'"
        job = self.submit(f"--hosts arm -o out -- {script}")
        self.wait_for_state(job, "FAILED")
        self.assertEqual(self.job(job)["exit_code"], 3)
        self.assertRegex((HOME / "out").read_text(), r"^arm ann\n.*xce_shepherd")
        job = self.submit("--hosts arm -- sleep 600")
        self.wait_for_state(job, "RUNNING")
        self.sh(f"xce kill {job}")
        self.wait_for_state(job, "KILLED")

    def test_a_step_spans_both_architectures(self) -> None:
        subprocess.run(
            ["gcc", SOURCE / "e2e/system/worker/mpi_clients/pmi2.c", "-lpmi2", "-o", BIN / "sum"],
            check=True,
        )
        for srun in ("srun", f"{TARBALL}/lib/xce/slurm/srun"):
            with self.subTest(srun):
                output = self.sh(f"{srun} --quiet -N 2 --ntasks-per-node 2 sum")
                self.assertEqual(output, "sum 6, 2 here")

    def test_hosts_show_their_architecture(self) -> None:
        self.assertIn(" Arch=aarch64 ", self.sh("scontrol show node arm"))
        self.assertIn(" Arch=x86_64 ", self.sh("scontrol show node x86"))

    def test_the_arm64_api_server_lists_the_hosts(self) -> None:
        (BIN / "arm64_apiserver").symlink_to(TARBALL / "sbin/xce_apiserver")
        url = f"http://{self.serve('arm64_apiserver')}"
        wait_until("the API server", lambda: not self.attempt(f"curl -f {url}/readyz").returncode)
        hosts = json.loads(self.sh(f"curl -s {url}/api/v1/hosts"))["hosts"]
        self.assertEqual(sorted(host["name"] for host in hosts), ["arm", "x86"])

    def test_a_data_directory_opens_on_the_other_architecture(self) -> None:
        controllers = {"x86": Path(SMALL_CONTROLLER).absolute(), "arm": BUILT / SMALL_CONTROLLER}
        for first, second in (("x86", "arm"), ("arm", "x86")):
            with self.subTest(first=first):
                directory = TOP / f"from-{first}"
                before: list[Any] = []
                for name in (first, second, first):
                    before = self.continue_cluster(controllers[name], directory, before)

    def continue_cluster(self, controller: Path, directory: Path, expected: list[Any]) -> list[Any]:
        """Checks the answers of an earlier controller, adds jobs, and returns the new answers."""
        port = TOP / "single.port"
        port.unlink(missing_ok=True)
        options = ["--single", f"--data-dir={directory}", "--snapshot-log-bytes=2048"]
        daemon = self.start(
            str(controller), *options, "--listen=127.0.0.1:0", f"--port-file={port}"
        )
        wait_until("the controller", lambda: port.exists() and port.read_text())

        def xce(arguments: str) -> str:
            return as_root(f"XCE_MASTERS=127.0.0.1:{int(port.read_text())} {BIN}/xce {arguments}")

        def answers() -> list[Any]:
            keys = ("id", "name", "state", "submit_time", "cpus")
            commands = ("jobs --all --json 2> /dev/null", "history --limit 0 --json")
            lists = [xce(command) for command in commands]
            return [
                [[job[key] for key in keys] for job in json.loads(one)["jobs"]] for one in lists
            ]

        if expected:
            self.assertEqual(answers(), expected)
        snapshots = set(directory.glob("snapshots/*"))
        for number in range(15):
            job = xce(f"submit --quiet --name größe-{number} --cpus {number + 1} -- true").strip()
            if number != 0:
                xce(f"kill {job}")
        ended = len(expected[1]) + 14 if expected else 14
        wait_until("the history", lambda: len(answers()[1]) == ended)
        wait_until("a snapshot", lambda: set(directory.glob("snapshots/*")) - snapshots)
        result = answers()
        daemon.kill()
        daemon.wait()
        return result


if __name__ == "__main__":
    machine.main()
