#!/usr/bin/env python3
"""Takes the manual's screenshots of the dashboard, on a real cluster. Run it in a built checkout.

The jobs first run for some minutes, so that the charts and the timeline have a past.
"""

from __future__ import annotations

import argparse
import contextlib
import sys
import tempfile
import time
from pathlib import Path

from chromium import Tab
from scene import JOBS, Scene, wait_until

DESKTOP_PX, PHONE_PX = 1400, 390
USER = "ann"
# Each page's query, in which {NAME} is the ID of that job.
PAGES = {
    "cluster": "over=hour",
    "timeline": "view=timeline&over=hour",
    "waiting-job": "job={cfd-rotor}",
    "running-job": "job={train-resnet}",
    "failed-job": "job={mesh}",
    "array": "array={align}",
    "task": "job={align}",
    "hosts": "view=hosts",
    "host": "view=host&host=gpu1",
    "pools": "view=pools",
    "usage": "view=usage&over=hour",
    "report": "view=report",
    "tokens": "view=tokens",
}
MANUAL = {"dashboard.png": "cluster", "timeline.png": "timeline"}
MANUAL_HEIGHT_PX = 1080


def show(tab: Tab, scene: Scene, page: str, width: int) -> int:
    """Opens a page as USER, and returns its height."""
    tab.resize(width, 900)
    tab.open(f"{scene.url}?{PAGES[page].format_map(scene.ids)}#token={scene.token(USER)}")
    wait_until(f"{page} is shown", lambda: tab.evaluate("age.className === 'good'"))
    if tab.evaluate("document.documentElement.scrollWidth > innerWidth"):
        tab.errors.append(f"{page} is wider than {width} pixels")
    return int(tab.evaluate("document.body.scrollHeight"))


def take_all(tab: Tab, scene: Scene, folder: Path, suffix: str = "") -> None:
    """Saves every page in full, at the width of a desktop and of a phone."""
    folder.mkdir(parents=True, exist_ok=True)
    for page in PAGES:
        for width in (DESKTOP_PX, PHONE_PX):
            tab.resize(width, show(tab, scene, page, width))
            tab.save_picture(folder / f"{page}-{width}{suffix}.png")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--built", type=Path, default="bazel-bin", help="default: %(default)s")
    parser.add_argument("--out", type=Path, default="docs/images", help="default: %(default)s")
    parser.add_argument(
        "--all",
        type=Path,
        metavar="DIR",
        help="also save every page in DIR, for a desktop and a phone, with and without privacy",
    )
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        # A short path, because the daemons create Unix sockets in it.
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="xce-", dir="/tmp")))
        scene = Scene(folder, options.built.absolute())
        stack.callback(scene.stop)
        scene.start()
        for minute in range(JOBS[-1][0] + 2):
            scene.submit(minute)
            time.sleep(60)
        tab = stack.enter_context(contextlib.closing(Tab(folder / "browser")))
        for name, page in MANUAL.items():
            tab.resize(DESKTOP_PX, min(MANUAL_HEIGHT_PX, show(tab, scene, page, DESKTOP_PX)))
            tab.save_picture(options.out / name)
        if options.all:
            take_all(tab, scene, options.all)
            scene.xce("root", "cluster privacy jobs,usage,accounts")
            take_all(tab, scene, options.all, "-private")
    for error in tab.errors:
        print(error, file=sys.stderr)
    return 1 if tab.errors else 0


if __name__ == "__main__":
    sys.exit(main())
