#!/bin/bash
# usage: isolated.sh [--moto | --slurm] TEST.py [ARGUMENT...]
#
# Runs a test with its own network, mounts and process IDs. It can reach only its own mocks, and all
# its processes end with it. The first run with an option fetches moto or Debian's Slurm into the
# cache. Needs root.
set -euo pipefail
here=scheduler/providers/testing

if [ "$1" = --inside ]; then
  ip link set lo up
  mount -t tmpfs -o mode=755 tmpfs /run
  mkdir -m 1777 /run/tmp
  [ ! -d /etc/xce ] || mount -t tmpfs tmpfs /etc/xce
  unset "${!XCE_@}" "${!AWS_@}" "${!SLURM_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
  export HOME=/run/tmp TMPDIR=/run/tmp PYTHONPATH=$PWD/$here:$PWD/e2e/framework
  export AWS_EC2_METADATA_DISABLED=true
  # This shell stays, to reap orphans.
  "${@:2}"
  exit
fi

isolate=(unshare --net --mount --uts --pid --fork --mount-proc --kill-child)
if [ "$(id -u)" != 0 ] || ! "${isolate[@]}" true 2>/dev/null; then
  echo "$*: needs root and namespaces" >&2
  exit 1
fi

export XDG_CACHE_HOME=${XDG_CACHE_HOME:-~root/.cache}
cache=$XDG_CACHE_HOME/xce python=/usr/bin/python3
mkdir -p "$cache"
case $1 in
  --moto)
    venv=$cache/moto-$(sha256sum <$here/moto.txt | cut -c1-12)
    (
      flock 9
      [ ! -e "$venv/installed" ] || exit 0
      $python -m venv --clear "$venv"
      # pip's configuration, which may name a mirror, is in the real home directory.
      HOME=~root "$venv/bin/pip" -q --disable-pip-version-check install --no-deps -r $here/moto.txt
      touch "$venv/installed"
    ) 9>"$venv.lock"
    python=$venv/bin/python
    shift
    ;;
  --slurm)
    flock "$cache/slurm-24.11.lock" e2e/system/slurm/diff/fetch_slurm.sh
    export UNPACKED_SLURM=$cache/slurm-24.11
    shift
    ;;
esac
exec "${isolate[@]}" "$0" --inside "$python" -B -u "$@"
