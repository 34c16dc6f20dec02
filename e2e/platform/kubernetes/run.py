"""Installs the Helm chart on real Kubernetes, and runs checks on it.

The only node is a virtual machine under QEMU's software emulation. The control plane runs natively,
in a private network namespace. The last line of output is "N passed, N failed".
"""

import argparse
import contextlib
import os
import subprocess
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "host"))
import artifacts
import checks
import node
from control_plane import TAP, ControlPlane, enter_private_network
from machine import CheckError, Machine
from release import Release
from suite import run_suite

BY_NAME = {check.__name__.replace("_", "-"): check for check in checks.ALL}


def parse_arguments() -> argparse.Namespace:
    """Parses the command line. `names` holds the selected checks, in their usual order."""
    listing = "\n".join(f"  {name:13} {check.__doc__}" for name, check in BY_NAME.items())
    parser = argparse.ArgumentParser(
        prog="./dev test kubernetes",
        description=__doc__,
        epilog=f"checks:\n{listing}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("names", nargs="*", metavar="CHECK", help="default: all")
    parser.add_argument(
        "--image", type=Path, metavar="FILE", help="use this OCI archive instead of building one"
    )
    arguments = parser.parse_args()
    if unknown := [name for name in arguments.names if name not in BY_NAME]:
        parser.error(f"unknown check {unknown[0]}; --help lists the checks")
    if arguments.image and not arguments.image.is_file():
        parser.error(f"--image: {arguments.image} is not a file")
    if os.geteuid() != 0:
        parser.error("this test needs root, for its network namespace")
    arguments.names = [name for name in BY_NAME if name in (arguments.names or BY_NAME)]
    return arguments


def run_step(name: str, step: Callable[[], None], release: Release) -> bool:
    """Runs one step and prints its result, with the state of the pods if it fails."""
    began = time.monotonic()
    try:
        step()
    except CheckError as error:
        print(f"FAILED {name} ({time.monotonic() - began:.0f} s): {error}")
        kubectl = release.plane.kubectl
        for evidence in (
            partial(kubectl, "get", "pods", "--all-namespaces", "--output=wide"),
            partial(kubectl, "events", "--all-namespaces", "--types=Warning"),
            partial(
                kubectl, "logs", "-lapp.kubernetes.io/name=xce", "--all-containers", "--prefix"
            ),
            partial(release.machine.sh, "journalctl -u kubelet -u containerd -n 20 | cut -c 1-300"),
        ):
            with contextlib.suppress(CheckError):
                print(evidence(), flush=True)
        return False
    print(f"ok     {name} ({time.monotonic() - began:.0f} s)", flush=True)
    return True


def run_checks(arguments: argparse.Namespace, work: Path) -> int:
    """Returns the number of checks that passed."""
    fetch = Path(__file__).with_name("fetch.sh")
    programs = Path(subprocess.check_output([fetch], text=True).strip())
    image = arguments.image
    if image is None:
        packages = artifacts.build_packages(artifacts.ROOT, work / "packages", image=True)
        [image] = packages.glob("xce-*-image-*.tar")
    base = artifacts.base_image(artifacts.NATIVE_DEBIAN, {"libseccomp2"})
    enter_private_network()
    plane = ControlPlane(work, programs / "conda/bin")
    machine = Machine(work, base, TAP, large=True)
    release = Release(plane, machine)
    with plane.running():
        try:
            start = partial(node.start, machine, plane, programs, image)
            if not (
                run_step("node", start, release) and run_step("install", release.install, release)
            ):
                return 0
            return sum(
                run_step(name, partial(BY_NAME[name], release), release) for name in arguments.names
            )
        finally:
            machine.power_off()


def main() -> int:
    """Returns the exit status."""
    arguments = parse_arguments()
    return run_suite("kubernetes", len(arguments.names), partial(run_checks, arguments))


if __name__ == "__main__":
    sys.exit(main())
