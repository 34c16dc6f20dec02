"""Finds the programs of XCE's last release, for the comparisons with Slurm."""

import argparse
import sys
from pathlib import Path

from e2e.releases.upgrade import releases

VERSION = list(releases.COMMITS)[-1]
# Release 0.7 has today's meanings of Slurm's commands only with these variables.
AS_SLURM = {"XCE_SLURM_RELEASE": "24.11", "XCE_AS_IN_SLURM": "1"}


def add_option(parser: argparse.ArgumentParser) -> None:
    """Adds --old-bin."""
    parser.add_argument(
        "--old-bin",
        type=Path,
        metavar="DIR",
        help=f"a bazel-bin folder of release {VERSION} (default: build it once, into the cache)",
    )


def find(old_bin: Path | None) -> Path:
    """Returns a folder that is laid out like bazel-bin. Raises OSError."""
    try:
        found = releases.in_folder(VERSION, old_bin) if old_bin else releases.build_earlier(VERSION)
    except releases.Unavailable as error:
        raise OSError(str(error)) from None
    return found.folder


def site(folder: Path) -> list[str]:
    """Returns the counterpart of the command e2e/framework/site, with these programs."""
    script = Path(__file__).resolve().with_name("release_site.py")
    return ["unshare", "--mount", sys.executable, "-B", str(script), str(folder)]
