#!/bin/bash
# own_network.sh COMMAND...: runs a test that takes XCE's default ports, so that it can run beside
# others of its kind. It gets a network namespace. Where there are none, such tests take turns.
set -euo pipefail

isolate=(unshare --net) as_before=()
if [ "$(id -u)" != 0 ]; then
  isolate+=(--map-current-user --keep-caps)
  as_before=(setpriv --inh-caps=-all --ambient-caps=-all)
fi
if "${isolate[@]}" sh -ec 'ip link set lo up; exec "$@"' sh "${as_before[@]}" true 2>/dev/null; then
  # Every address is local there, including the one that this machine's name resolves to.
  exec "${isolate[@]}" sh -ec 'ip link set lo up; ip route add local default dev lo; exec "$@"' \
    sh "${as_before[@]}" "$@"
fi
exec flock --close "/tmp/xce-default-ports.$(id -u).lock" "$@"
