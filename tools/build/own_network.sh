#!/bin/bash
# own_network.sh COMMAND...: runs a test that takes XCE's default ports, so that it can run beside
# others of its kind. Root gives it a network namespace; other users' tests take turns.
set -euo pipefail

if [ "$(id -u)" = 0 ] && unshare --net true 2>/dev/null; then
  # Every address is local there, including the one that this machine's name resolves to.
  exec unshare --net sh -ec 'ip link set lo up; ip route add local default dev lo; exec "$@"' sh "$@"
fi
exec flock --close "/tmp/xce-default-ports.$(id -u).lock" "$@"
