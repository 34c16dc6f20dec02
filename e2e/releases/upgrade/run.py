"""Upgrades a cluster under load from earlier releases to this one, one program at a time.

The last line is "N passed, N failed".
"""

import argparse
import random
import shlex
import shutil
import signal
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[3] / "e2e/framework"))
import descendants
import plan
import releases
from scenario import Upgrade

# Daemons share a cluster with those of the next two releases.
_LIVE_UPGRADES = sorted(releases.COMMITS)[-2:]


def _order(text: str) -> list[str]:
    if sorted(text.split(",")) != sorted(plan.KINDS):
        raise argparse.ArgumentTypeError(f"name each of these once: {','.join(plan.KINDS)}")
    return text.split(",")


def _old_bin(text: str) -> tuple[str, Path]:
    version, _, folder = text.partition("=")
    if version not in _LIVE_UPGRADES or not folder:
        known = " or ".join(f"{version}=DIR" for version in _LIVE_UPGRADES)
        raise argparse.ArgumentTypeError(f"expected {known}")
    return version, Path(folder).absolute()


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev test-upgrade", description=__doc__)
    parser.add_argument(
        "--from",
        dest="versions",
        action="append",
        choices=list(_LIVE_UPGRADES),
        help="the release to start from; repeatable (default: each in turn)",
    )
    parser.add_argument(
        "--seed",
        type=int,
        default=random.randrange(1_000_000),
        metavar="S",
        help="decides the order of the programs (default: random)",
    )
    parser.add_argument(
        "--order",
        type=_order,
        help=f"the order of the kinds of part, such as {','.join(plan.KINDS)}",
    )
    parser.add_argument(
        "--old-bin",
        type=_old_bin,
        action="append",
        default=[],
        metavar="RELEASE=DIR",
        help="take this release from a bazel-bin folder instead of building it; repeatable",
    )
    parser.add_argument("--new-bin", type=Path, metavar="DIR", help="the same for this release")
    arguments = parser.parse_args()
    arguments.versions = list(dict.fromkeys(arguments.versions or _LIVE_UPGRADES))
    arguments.old_bin = dict(arguments.old_bin)
    for version in arguments.old_bin.keys() - arguments.versions:
        parser.error(f"--old-bin {version}=DIR needs --from {version}")
    arguments.order = arguments.order or plan.draw_order(arguments.seed)
    return arguments


def _again(arguments: argparse.Namespace, version: str) -> str:
    words = ["./dev", "test-upgrade", "--from", version, "--seed", str(arguments.seed)]
    words += ["--order", ",".join(arguments.order)]
    if version in arguments.old_bin:
        words += ["--old-bin", f"{version}={arguments.old_bin[version]}"]
    if arguments.new_bin:
        words += ["--new-bin", str(arguments.new_bin.absolute())]
    return shlex.join(words)


def main() -> int:
    """Returns 0 if all checks pass, 1 if one fails, and 2 if a release is unavailable."""
    arguments = _parse_arguments()
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(130))  # runs the cleanup
    try:
        earlier = [
            releases.in_folder(version, arguments.old_bin[version])
            if version in arguments.old_bin
            else releases.build_earlier(version)
            for version in arguments.versions
        ]
        if arguments.new_bin:
            new = releases.in_folder(releases.current_version(), arguments.new_bin)
        else:
            new = releases.build_current()
    except releases.Unavailable as error:
        print(f"upgrade: {error}", file=sys.stderr)
        return 2
    descendants.adopt_orphans()  # after the builds, so that Bazel's server is not adopted
    parts = plan.parts_in_order(arguments.order, arguments.seed)
    passed = failed = 0
    for old in earlier:
        title = f"{old.version} to {new.version}, seed {arguments.seed}"
        print(f"upgrade: {title}, order: {' '.join(parts)}", flush=True)
        folder = Path(tempfile.mkdtemp(prefix="xce-upgrade-"))
        upgrade = Upgrade(old, new, folder)
        try:
            upgrade.run(parts)
        finally:
            programs = [*folder.glob("*-bin"), folder / "clients"]
            for unneeded in programs if upgrade.failed else [folder]:
                shutil.rmtree(unneeded, ignore_errors=True)
        passed += upgrade.passed
        failed += upgrade.failed
        if upgrade.failed:
            print(f"upgrade: logs, data and the ledger are kept in {folder}")
            print(f"again: {_again(arguments, old.version)}")
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
