#!/usr/bin/env -S python3 -IS
"""The provider of `./dev bench --only pools`: one xce_hollow process for each call of start.

Its settings are `dir` and `program`, the path of xce_hollow. DIR/started gets a line `TIME KEY` for
each instance. The benchmark ends the processes itself, so this provider cannot stop an instance.
"""

import json
import subprocess
import sys
import time


def main() -> None:
    called_s = time.time()
    request = json.load(sys.stdin)
    folder, program = request["settings"]["dir"], request["settings"]["program"]
    if sys.argv[1] == "stop":
        sys.exit("the benchmark's provider cannot stop an instance")
    with open(f"{folder}/started", "a+") as started:
        if sys.argv[1] == "list":
            started.seek(0)
            keys = [line.split()[1] for line in started if line.endswith("\n")]
        else:
            keys = [instance["key"] for instance in request["instances"]]
            started.write("".join(f"{called_s} {key}\n" for key in keys))
    if sys.argv[1] == "start":
        hosts = subprocess.Popen(
            [program, "--pool", str(request["shape"]["cpus"]), folder],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            env={"OPENSSL_CONF": "/dev/null"},  # as in simulated_hosts.cc
            start_new_session=True,
            text=True,
        )
        assert hosts.stdin is not None
        with hosts.stdin:
            hosts.stdin.writelines(one["credential"] + "\n" for one in request["instances"])
    print(json.dumps({"instances": [{"key": key, "state": "running"} for key in keys]}))


if __name__ == "__main__":
    main()
