"""start_unit.py UNIT COMMAND...: starts a daemon as systemd does with Type=notify.

It returns when the daemon reports that it is ready, and fails if the daemon exits before that.
"""

import os
import select
import socket
import subprocess
import sys
from pathlib import Path


def start(unit: str, command: list[str]) -> bool:
    """Starts the daemon, and returns whether it became ready."""
    name = f"notify-{unit}"
    with (
        socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notifications,
        Path(f"/var/log/{unit}.log").open("wb") as log,
    ):
        notifications.bind(f"\0{name}")
        daemon = subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            env={**os.environ, "NOTIFY_SOCKET": f"@{name}"},
            start_new_session=True,
        )
        Path(f"/run/{unit}").write_text(f"{daemon.pid}\n", encoding="ascii")
        exited = os.pidfd_open(daemon.pid)
        while notifications in select.select([notifications, exited], [], [])[0]:
            if b"READY=1" in notifications.recv(4096).splitlines():
                return True
        return False


if __name__ == "__main__":
    if not start(sys.argv[1], sys.argv[2:]):
        sys.exit(f"{sys.argv[1]} exited before it was ready")
