"""Puts this build into a release's source tree, where the release's tests expect their own."""

import shlex
import shutil
from pathlib import Path
from typing import NamedTuple

_CONTROLLER = "controller/xce_controller"
_XCE = "cli/xce"
_BUILT = (
    "apiserver/xce_apiserver",
    _XCE,
    "cli/xce_test",
    _CONTROLLER,
    "libxce/abi/libxce.so.0",
    "packaging/licenses/third-party-licenses.txt",
    *(f"scheduler/providers/{name}" for name in ("ec2", "ipmi", "kubernetes", "scripts", "slurm")),
    "scheduler/xce_scheduler",
    "slurm/xce-slurm",
    "worker/shepherd/xce_pam_session",
    "worker/shepherd/xce_shepherd",
    "worker/ssh/pam_xce.so",
    "worker/step/xce_pmix.so",
    "worker/step/xce_step",
    "worker/xcecd",
)
# Compiled test harnesses, from their path in a release to today's. The release's own would need a
# build of that release.
_HARNESSES = {
    "e2e/slurm/site": "e2e/framework/site",
    "e2e/worker/libcuda.so": "e2e/system/worker/libcuda.so",
}
# The parts of the product that are not compiled, what installs the product, and a test driver.
_SOURCES = (
    "VERSION",
    "e2e/releases/compat/every_recorded_case.py",
    "libxce/abi/xce.pc.in",
    "libxce/include",
    "packaging/etc",
    "packaging/from_help.py",
    "packaging/selinux",
    "packaging/systemd",
    "tools/build/own_network.sh",
    "tools/install.sh",
    "tools/warn_of_development_build.sh",
    "worker/health/xce_gpu_health",
)
_PYTHON_PACKAGE = ("packaging/wheel.sh", "pyproject.toml", "python/pyproject.toml", "python/xce")
# The releases whose meanings are not the default, and need the cluster's base release.
_OWN_MEANINGS = ("0.4", "0.5")
_MOCK_EC2 = "scheduler/providers/testing/mock_ec2.py"


class _Edit(NamedTuple):
    """Adapts a test to an internal difference that would end it early, or only on some runs."""

    releases: tuple[str, ...]
    path: str
    old: str
    new: str


_PRODUCTION = "e2e/production/follow.py"
_EDITS = (
    # Texts in error messages: wordings, and the size limit of a join file.
    _Edit(("0.3",), _PRODUCTION, '"nobody vouches for you"', '"can authenticate you"'),
    _Edit(("0.3",), _PRODUCTION, "there is a worker node1 already", "node1 already exists"),
    _Edit(("0.4", "0.5", "0.6"), _PRODUCTION, '"1048576"', '"67108864"'),
    # It awaits a refused stop. The host may become unreachable before it has been idle for long
    # enough, and its pool then tries the stop only after the join timeout.
    _Edit(
        ("0.6",),
        "e2e/pools/restores_test.py",
        "        self.check_that_a_new_scheduler_spares_the_busy_host(pool)\n",
        '        pool.modify("--join-timeout=10s")\n'
        "        self.check_that_a_new_scheduler_spares_the_busy_host(pool)\n",
    ),
)


def _make_room(path: Path) -> Path:
    if path.is_dir():
        shutil.rmtree(path)
    path.unlink(missing_ok=True)
    path.parent.mkdir(parents=True, exist_ok=True)
    return path


def _copy(source: Path, target: Path) -> None:
    if source.is_dir():
        shutil.copytree(source, _make_room(target), ignore=shutil.ignore_patterns("__pycache__"))
    else:
        shutil.copy(source, _make_room(target))


def _set_base_release(tree: Path, release: str) -> None:
    """Wraps the controller in a script, because the tests choose its flags and environment."""
    wrapper, controller = tree / _CONTROLLER, tree / "wrapped" / _CONTROLLER
    _copy(wrapper, controller)  # some tests run it as a user who cannot reach the build
    command = shlex.join(["env", f"XCE_INITIAL_BASE_RELEASE={release}", str(controller)])
    _make_room(wrapper).write_text(f'#!/bin/sh\nexec {command} "$@"\n')
    wrapper.chmod(0o755)
    # `xce up` looks for the controller near its own file, so it must not be a link.
    _copy((tree / _XCE).resolve(), tree / _XCE)


def _complete_mock_ec2(tree: Path) -> None:
    """0.5's mock crashes on actions that 0.5 did not use. This passes the new one on to moto."""
    with (tree / _MOCK_EC2).open("a") as mock:
        mock.write("\nEc2._DescribeLaunchTemplateVersions = Ec2._forward\n")


def _choose_whole_host(tree: Path) -> None:
    """0.4's tests give the health check no arguments, so the option goes into its copy."""
    script = tree / "worker/health/xce_gpu_health"
    script.write_text(script.read_text().replace("\n", '\nset -- --whole-host "$@"\n', 1))


def _edit(tree: Path, edit: _Edit) -> None:
    text = (tree / edit.path).read_text()
    if text.count(edit.old) != 1:
        raise ValueError(f"{edit.path} must have this text once: {edit.old}")
    (tree / edit.path).write_text(text.replace(edit.old, edit.new))


def apply(release: str, tree: Path, source: Path, built: Path, *, old_package: bool) -> None:
    """Replaces the product in `tree` with today's, from the folders `source` and `built`.

    With `old_package`, the release's Python package stays. Raises OSError if a file is missing.
    """
    for name in (*_BUILT, *_HARNESSES):
        program = built / _HARNESSES.get(name, name)
        _make_room(tree / name).symlink_to(program.resolve(strict=True))
    for name in _SOURCES + (() if old_package else _PYTHON_PACKAGE):
        _copy(source / name, tree / name)
    if (tree / "libxce/abi/VERSION").exists():  # its place in 0.1
        _copy(source / "VERSION", tree / "libxce/abi/VERSION")
    (tree / ".git").symlink_to(source / ".git")  # from 0.6, tests read earlier releases from it
    for edit in _EDITS:
        if release in edit.releases:
            _edit(tree, edit)
    if release == "0.4":
        _choose_whole_host(tree)
    if release == "0.5":
        _complete_mock_ec2(tree)
    if release in _OWN_MEANINGS:
        _set_base_release(tree, release)
