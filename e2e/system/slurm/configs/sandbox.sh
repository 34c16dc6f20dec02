#!/bin/bash
# usage: sandbox.sh USR FOLDER [READABLE...] -- COMMAND...
#
# Runs a command as root in FOLDER, for clusters whose settings come from a foreign file. Of this
# machine's files it can write only FOLDER, and read only USR (as /usr), the READABLE paths and the
# description of the CPUs. It has its own processes, network, IPC and host name, no devices, and
# only the capabilities that starting a job needs. Refuses to run if it cannot limit the memory and
# the number of processes. Needs root.
set -euo pipefail
readonly memory_bytes=$((4 << 30)) tasks=2048 seconds=1200

fail() {
  echo "sandbox.sh: $*" >&2
  exit 1
}

# Runs a command in new groups below our own, so that the limits of those still apply.
limit_by_cgroup_v1() {
  local controller own
  groups=()
  trap 'rmdir "${groups[@]}"' EXIT
  for controller in memory pids; do
    own=$(sed -n "s/^[0-9]*:$controller://p" /proc/self/cgroup)
    groups+=("$(mktemp -d "/sys/fs/cgroup/$controller${own%/}/xce-sandbox.XXXXXX")")
  done
  echo "$memory_bytes" >"${groups[0]}/memory.limit_in_bytes"
  echo "$tasks" >"${groups[1]}/pids.max"
  (
    for group in "${groups[@]}"; do echo "$BASHPID" >"$group/cgroup.procs"; done
    exec "$@"
  )
}

isolate() {
  local usr=$1 folder=$2 options=() name
  shift 2
  for name in bin sbin lib lib64; do options+=(--symlink "usr/$name" "/$name"); done
  for name in CHOWN DAC_OVERRIDE FOWNER KILL SETGID SETUID; do options+=(--cap-add "CAP_$name"); done
  while [ "$1" != -- ]; do
    options+=(--ro-bind "$1" "$1")
    shift
  done
  ip link set lo up
  ip address add 127.0.0.11/8 dev lo # getaddrinfo needs an address besides 127.0.0.1
  exec bwrap --unshare-pid --unshare-ipc --unshare-uts --unshare-cgroup --hostname login \
    --new-session --die-with-parent --cap-drop ALL \
    --clearenv --setenv PATH /usr/sbin:/usr/bin --setenv HOME "$folder" \
    --ro-bind "$usr" /usr --ro-bind /sys/devices/system /sys/devices/system \
    --dev /dev --proc /proc --remount-ro /proc --perms 1777 --tmpfs /tmp --dir /run \
    --file 3 /etc/passwd --file 4 /etc/group --file 5 /etc/hosts \
    "${options[@]}" --bind "$folder" "$folder" --chdir "$folder" "$@" \
    3<<<"root:x:0:0::$folder:/bin/sh" 4<<<"root:x:0:" 5<<<"127.0.0.1 localhost login"
}

if [ "${1:-}" = --limited ]; then
  isolate "${@:2}"
fi
[ "$(id -u)" = 0 ] || fail "needs root"
command -v bwrap >/dev/null || fail "needs the package bubblewrap"
ulimit -c 0
# The first process of a PID namespace ends last, so the cgroups are empty when this returns.
limited=(timeout --foreground -s KILL "$seconds" unshare --net --pid --fork --mount-proc --kill-child
  "$0" --limited "$@")
if [ -e /sys/fs/cgroup/memory/cgroup.procs ] && [ -e /sys/fs/cgroup/pids/cgroup.procs ]; then
  limit_by_cgroup_v1 "${limited[@]}"
elif [ -d /run/systemd/system ] && grep -qw memory /sys/fs/cgroup/cgroup.controllers; then
  exec systemd-run --quiet --scope -p "MemoryMax=$memory_bytes" -p MemorySwapMax=0 \
    -p "TasksMax=$tasks" "${limited[@]}"
else
  fail "needs systemd or cgroup v1, to limit memory and processes"
fi
