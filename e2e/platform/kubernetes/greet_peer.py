"""A task of a job on two hosts: connects to the other by name, and prints the greeting it receives.

The tasks publish their ports in the working directory. A name that does not resolve is not retried.
"""

import os
import socket
import time
from pathlib import Path


def main() -> None:
    """Fails, or prints "PEER greets HOST"."""
    host = os.environ["XCE_HOST"]
    hosts = os.environ["XCE_NODELIST"].split(",")
    [peer] = set(hosts) - {host}
    with socket.create_server(("", 0)) as server:
        Path(f"{host}.port").symlink_to(str(server.getsockname()[1]))  # appears complete
        port = Path(f"{peer}.port")
        while not port.is_symlink():
            time.sleep(1)
        with socket.create_connection((peer, int(port.readlink().name))) as link:
            link.sendall(f"{host} greets".encode())
        with server.accept()[0] as link, link.makefile() as greeting:
            print(f"{greeting.read()} {host}")


if __name__ == "__main__":
    main()
