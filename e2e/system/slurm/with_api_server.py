#!/usr/bin/env python3
"""usage: with_api_server.py SERVER COMMAND [ARGUMENT...]

Runs a command in a site while that API server serves $SLURMRESTD_URL.
"""

import subprocess
import sys

import rest_server

if __name__ == "__main__":
    with rest_server.serving(sys.argv[1]):
        sys.exit(subprocess.run(sys.argv[2:], check=False).returncode)
