"""Upgrades a cluster under load from the last release to this one, one program at a time.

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


def _order(text: str) -> list[str]:
    if sorted(text.split(",")) != sorted(plan.KINDS):
        raise argparse.ArgumentTypeError(f"name each of these once: {','.join(plan.KINDS)}")
    return text.split(",")


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev test upgrade", description=__doc__)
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
        help=f"the order after the controllers, such as {','.join(plan.KINDS)}",
    )
    parser.add_argument(
        "--old-bin",
        type=Path,
        metavar="DIR",
        help=f"take release {releases.LAST} from a bazel-bin folder instead of building it",
    )
    parser.add_argument("--new-bin", type=Path, metavar="DIR", help="the same for this release")
    arguments = parser.parse_args()
    arguments.order = arguments.order or plan.draw_order(arguments.seed)
    return arguments


def _again(arguments: argparse.Namespace) -> str:
    words = ["./dev", "test", "upgrade", "--seed", str(arguments.seed)]
    words += ["--order", ",".join(arguments.order)]
    if arguments.old_bin:
        words += ["--old-bin", str(arguments.old_bin.absolute())]
    if arguments.new_bin:
        words += ["--new-bin", str(arguments.new_bin.absolute())]
    return shlex.join(words)


def main() -> int:
    """Returns 0 if all checks pass, 1 if one fails, and 2 if a release is unavailable."""
    arguments = _parse_arguments()
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(130))  # runs the cleanup
    try:
        if arguments.old_bin:
            old = releases.in_folder(releases.LAST, arguments.old_bin)
        else:
            old = releases.build_earlier(releases.LAST)
        if arguments.new_bin:
            new = releases.in_folder(releases.current_version(), arguments.new_bin)
        else:
            new = releases.build_current()
    except releases.Unavailable as error:
        print(f"upgrade: {error}", file=sys.stderr)
        return 2
    descendants.adopt_orphans()  # after the builds, so that Bazel's server is not adopted
    parts = plan.parts_in_order(arguments.order, arguments.seed)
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
    if upgrade.failed:
        print(f"upgrade: logs, data and the ledger are kept in {folder}")
        print(f"again: {_again(arguments)}")
    print(f"{upgrade.passed} passed, {upgrade.failed} failed")
    return 1 if upgrade.failed else 0


if __name__ == "__main__":
    sys.exit(main())
