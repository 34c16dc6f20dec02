#!/usr/bin/env -S python3 -B
"""Installs the package with pip, outside the checkout, and uses it with `xce up`."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
import zipfile
from pathlib import Path

from cluster import BUILT, ROOT, TIMEOUT_S, free_addresses

VERSION = (ROOT / "VERSION").read_text().strip()
PROGRAM = """
import importlib.metadata, ssl, xce
print(xce.__version__, importlib.metadata.version("xce"), xce.Executor().submit(pow, 2, 5).result())
print(*{line.split()[-1] for line in open("/proc/self/maps") if "libxce.so" in line})
"""


class InstallTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.home = Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/tmp")))
        cls.env = {"HOME": str(cls.home), "PATH": os.environ["PATH"]}
        cls.env["XCE_TOOLCHAIN"] = os.environ.get("XCE_TOOLCHAIN", "")  # for wheel.sh
        daemons = [BUILT / name for name in ("controller", "scheduler", "worker", "apiserver")]
        up = subprocess.Popen(
            [BUILT / "cli/xce", "up"],
            env={**cls.env, "PATH": ":".join([*map(str, daemons), cls.env["PATH"]])},
            stdout=subprocess.PIPE,
            text=True,
        )
        cls.enterClassContext(up)
        cls.addClassCleanup(up.terminate)
        assert any("http://" in line for line in up.stdout), "xce up did not start"

        repository = cls.home / "repository"
        shutil.copytree(ROOT / "python/xce", repository / "python/xce")
        (repository / "python/xce/VERSION").unlink()
        (repository / "python/xce/VERSION").symlink_to("../../VERSION")
        for name in ("VERSION", "pyproject.toml", "python/pyproject.toml", "python/README.md"):
            shutil.copy(ROOT / name, repository / name)
        git = ["git", "-C", repository, "-c", "user.name=test", "-c", "user.email=test@example.org"]
        for arguments in (["init"], ["add", "."], ["commit", "--message", "Test"]):
            cls.check([*git, *arguments])
        cls.url = f"git+file://{repository}"
        cls.from_git = cls.install("git", cls.url)

    @classmethod
    def run_program(cls, command, **env):
        options = {"capture_output": True, "text": True, "timeout": TIMEOUT_S}
        return subprocess.run(command, cwd=cls.home, env={**cls.env, **env}, **options)

    @classmethod
    def check(cls, command):
        done = cls.run_program(command)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    @classmethod
    def install(cls, name, source):
        """Returns a virtual environment with the package. Its dependencies are the system's."""
        venv = cls.home / name
        cls.check([sys.executable, "-m", "venv", "--system-site-packages", "--without-pip", venv])
        pip = [venv / "bin/python", "-m", "pip", "install", "--no-index", "--no-build-isolation"]
        cls.check([*pip, source])
        return venv

    def use(self, venv):
        """Returns the path of the library that the program loaded."""
        said, library = self.check([venv / "bin/python", "-c", PROGRAM]).splitlines()
        self.assertEqual(said, f"{VERSION} {VERSION} 32")
        return Path(library)

    def test_wheel_needs_only_the_libraries_that_every_system_has(self):
        library = BUILT / "libxce/abi/libxce.so.0"
        script = ROOT / "packaging/wheel.sh"
        self.check([script, "--library", library, "--license", ROOT / "VERSION", "--out", "dist"])
        [wheel] = self.home.glob(f"dist/xce-{VERSION}-py3-none-manylinux_2_*.whl")
        self.assertIn("xce/lib/NOTICE", zipfile.ZipFile(wheel).namelist())
        venv = self.install("wheel", wheel)
        loaded = self.use(venv)
        self.assertTrue(loaded.is_relative_to(venv))
        for line in self.check(["ldd", loaded]).splitlines():
            if str(venv) not in line:
                self.assertRegex(line, r"vdso|ld-linux|lib(c|m|dl|rt|pthread|z|gcc_s|stdc\+\+)\.so")

    def test_git_url_uses_the_library_of_xce_up(self):
        self.use(self.from_git)

    def test_subdirectory_gives_the_same_package(self):
        def contents(venv):
            files = [*venv.glob("lib/*/*/xce/*"), *venv.glob("lib/*/*/xce-*/METADATA")]
            return {file.name: file.read_text() for file in files if file.is_file()}

        other = self.install("subdirectory", f"{self.url}#subdirectory=python")
        self.assertEqual(contents(other), contents(self.from_git))
        self.assertIn("py.typed", contents(other))

    def test_without_a_cluster_it_says_what_to_do(self):
        [address] = free_addresses(1)
        done = self.run_program([self.from_git / "bin/python", "-c", PROGRAM], XCE_MASTERS=address)
        self.assertIn(f"no XCE cluster answers at {address}. Start one with `xce up`", done.stderr)

    def test_without_the_library_it_says_what_to_do(self):
        command = [self.from_git / "bin/python", "-c", PROGRAM]
        done = self.run_program(command, XCE_LIBRARY=os.devnull)
        self.assertRegex(done.stderr, "cannot load XCE's client library.*`xce up`")


if __name__ == "__main__":
    unittest.main()
