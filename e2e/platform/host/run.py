"""Installs XCE's packages in a Debian virtual machine and runs checks on it.

The machine runs under QEMU's software emulation, with systemd, cgroup v2 and no network device.
The last line of output is "N passed, N failed".
"""

import argparse
import subprocess
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

import artifacts
import backup_checks
import cost_checks
import disk_checks
import fault_checks
import isolation_checks
import lifecycle_checks
import pool_checks
import setup_checks
import site_checks
import ssh_checks
import user_checks
from deploy import deploy
from host import Host
from machine import CheckError, Machine
from suite import run_suite

Check = Callable[[Host], None]
SHORT: list[Check] = [
    lifecycle_checks.worker_restart,
    isolation_checks.memory_limit,
    isolation_checks.device_isolation,
]
# These need cgroup v1 or the packages of release 0.7, which are built for Debian 12.
NATIVE_ONLY: list[Check] = [
    lifecycle_checks.cgroup_v1,
    cost_checks.short_job_cost,
    lifecycle_checks.upgrade_from_0_7,
]
ALL: list[Check] = [
    *SHORT,
    isolation_checks.short_jobs,
    isolation_checks.cpuset,
    isolation_checks.process_limits,
    isolation_checks.reserved_memory,
    isolation_checks.logout,
    isolation_checks.private_tmp,
    isolation_checks.missing_controller,
    ssh_checks.ssh_login,
    fault_checks.cgroup_failure,
    fault_checks.launch_failures,
    fault_checks.failed_unit,
    fault_checks.journal,
    fault_checks.hardened_units,
    disk_checks.frozen_file_system,
    disk_checks.full_worker_disk,
    disk_checks.full_controller_disk,
    user_checks.name_service,
    user_checks.local_mail,
    user_checks.user_manager,
    site_checks.pam,
    site_checks.munge,
    site_checks.root_squash,
    site_checks.certificate_renewal,
    setup_checks.installer_hosts_file,
    setup_checks.join_again,
    pool_checks.pool_host,
    setup_checks.doctor,
    setup_checks.next_start,
    setup_checks.slurm_compat,
    lifecycle_checks.nothing_left_behind,
    backup_checks.restore,
    lifecycle_checks.jobs_unit,
    lifecycle_checks.package_upgrade,
    lifecycle_checks.package_removal,
    lifecycle_checks.package_purge,
    lifecycle_checks.planned_reboot,
    lifecycle_checks.reboot,
    *NATIVE_ONLY,
]


def name_of(check: Check) -> str:
    """Returns the check's name on the command line."""
    return check.__name__.replace("_0_7", "_0.7").replace("_", "-")


def parse_arguments() -> argparse.Namespace:
    """Parses the command line. `checks` holds the selected functions."""
    listing = "\n".join(f"  {name_of(check):21} {check.__doc__}" for check in ALL)
    parser = argparse.ArgumentParser(
        prog="./dev test host",
        description=__doc__,
        epilog=f"checks:\n{listing}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("names", nargs="*", metavar="CHECK", help="default: all")
    parser.add_argument("--short", action="store_true", help=", ".join(map(name_of, SHORT)))
    parser.add_argument(
        "--debian",
        type=int,
        choices=artifacts.DEBIAN_SUITES,
        default=artifacts.NATIVE_DEBIAN,
        help="the machine's release (default: %(default)s); the others get the portable packages",
    )
    parser.add_argument(
        "--packages", type=Path, metavar="DIR", help="use these packages instead of building them"
    )
    parser.add_argument(
        "--keep",
        type=Path,
        metavar="DIR",
        help="leave the machine running in DIR (stop it with kill $(cat DIR/pid)); "
        "if one is running there, check it as it is",
    )
    arguments = parser.parse_args()
    by_name = {name_of(check): check for check in ALL}
    if unknown := [name for name in arguments.names if name not in by_name]:
        parser.error(f"unknown check {unknown[0]}; --help lists the checks")
    named = [by_name[name] for name in arguments.names]
    arguments.portable = arguments.debian != artifacts.NATIVE_DEBIAN
    possible = [check for check in ALL if not (arguments.portable and check in NATIVE_ONLY)]
    if impossible := [check for check in named if check not in possible]:
        parser.error(f"{name_of(impossible[0])} runs only on Debian {artifacts.NATIVE_DEBIAN}")
    arguments.checks = list(dict.fromkeys((SHORT if arguments.short else []) + named)) or possible
    return arguments


def run_step(name: str, step: Callable[[], None], machine: Machine) -> bool:
    """Runs one step and prints its result, with the machine's recent logs if it fails."""
    began = time.monotonic()
    try:
        step()
    except (CheckError, subprocess.CalledProcessError) as error:
        print(f"FAILED {name} ({time.monotonic() - began:.0f} s): {error}")
        try:
            print(machine.sh("journalctl -u 'xce-*' -n 20 -o short | cut -c 1-300", 60), flush=True)
        except CheckError:
            console = (machine.work / "console.log").read_text(errors="replace")
            print(console[-3000:], flush=True)
        return False
    print(f"ok     {name} ({time.monotonic() - began:.0f} s)", flush=True)
    return True


def run_checks(arguments: argparse.Namespace, scratch: Path) -> int:
    """Returns the number of checks that passed."""
    packages = arguments.packages or artifacts.build_packages(
        artifacts.ROOT, scratch / "packages", arguments.portable
    )
    if not any(packages.glob("xce-worker_*.deb")):
        raise CheckError(f"{packages} contains no xce-worker package")
    needed = artifacts.dependencies(packages)
    if lifecycle_checks.upgrade_from_0_7 in arguments.checks:
        needed.update(artifacts.dependencies(artifacts.packages_of_0_7()))
    work = (arguments.keep or scratch).resolve()
    work.mkdir(parents=True, exist_ok=True)
    machine = Machine(work, artifacts.base_image(arguments.debian, needed))
    host = Host(machine, packages)
    if machine.pid():
        running = machine.sh(". /etc/os-release; echo $VERSION_ID")
        if running != str(arguments.debian):
            raise CheckError(f"the machine in {work} runs Debian {running}, not {arguments.debian}")
    try:
        deployed = machine.pid() or arguments.checks == [lifecycle_checks.upgrade_from_0_7]
        if not deployed and not run_step("deployment", partial(deploy, machine, packages), machine):
            return 0
        return sum(
            run_step(name_of(check), partial(host.check, check), machine)
            for check in arguments.checks
        )
    finally:
        if not arguments.keep:
            machine.power_off()


def main() -> int:
    """Returns the exit status."""
    arguments = parse_arguments()
    return run_suite("host", len(arguments.checks), partial(run_checks, arguments))


if __name__ == "__main__":
    sys.exit(main())
