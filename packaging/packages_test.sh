#!/bin/bash
# The packages in a Debian 12 that has nothing else: installed, used by a whole cluster, upgraded, used, removed. And the
# tarball in the next Debian, whose libraries are others. Needs root and a Debian mirror.
set -euo pipefail
fail() { printf 'packages_test: %s\n' "$*" >&2; exit 1; }
step() { printf '%s: %s\n' "$(date +%T)" "$*"; }
built=${1:-.} # where the built programs are
work=$(mktemp -d) version=$(cat VERSION)
trap 'rm -rf --one-file-system "$work"' EXIT
for tool in dh lintian mmdebstrap patchelf; do command -v $tool > /dev/null || fail "$tool is missing"; done
[ "$(id -u)" = 0 ] && unshare --mount --net true 2> /dev/null || fail "only root can make roots of other systems"

step "make them"
DPKG_DEB_COMPRESSOR_LEVEL=1 packaging/package.sh --built "$built" --out "$work/packages"
lintian --fail-on error "$work"/packages/*.deb || fail "lintian has found errors"

make_root() { # DIR SUITE [PACKAGE...]
  mmdebstrap --quiet --variant=apt --mode=root --dpkgopt=force-unsafe-io "$2" "$1" > "$work/log" 2>&1 && return
  fail "$(tail "$work/log")"
}
# A shell in a root, with processes of its own that end with it; without a network unless $net says so.
inside() { # DIR, the script on standard input
  cp /etc/resolv.conf /etc/hosts "$1/etc"
  unshare --mount --pid --fork --kill-child ${net:---net} bash -ec '
    mount -t proc proc "$1/proc"
    mount --rbind /dev "$1/dev"
    [ "$2" != --net ] || ip link set lo up
    exec chroot "$1" /bin/bash -e' - "$1" "${net:---net}"
}
# A cluster, and one job.
use='
  mkdir -p /run/xce && cd /run/xce
  xce_controller --single --data-dir /var/lib/xce/controller > controller 2>&1 &
  xce_scheduler > scheduler 2>&1 &
  xcecd --data-dir /var/lib/xce/worker --jobs-as-root > worker 2>&1 &
  [ "$(echo hello | xce run -- cat)" = hello ] || { tail controller scheduler worker; exit 1; }'

step "install them"
make_root "$work/root" bookworm
mkdir "$work/root/packages"
cp "$work"/packages/*.{deb,whl} python/xce_test.py "$work/root/packages"
net=--uts inside "$work/root" <<< '
  export DEBIAN_FRONTEND=noninteractive
  { apt-get -qq update && apt-get -qq install --no-install-recommends /packages/*.deb python3-pip python3-cloudpickle &&
    pip install --no-deps --no-index --target /packages/python /packages/*.whl; } > /log 2>&1 || { tail /log; exit 1; }' ||
  fail "they cannot be installed"
inside "$work/root" <<< '
  ! command -v gcc cc g++ clang || { echo "there is a compiler"; exit 1; }
  ! dpkg-query -f "\${db:Status-Abbrev}\${Package}\n" -W "*-dev" | grep "^ii" | grep -v libxce-dev || { echo "there are headers of others"; exit 1; }
  getent passwd xce-controller xce-scheduler xce-apiserver > /dev/null
  for program in xce xce_controller xce_scheduler xcecd xce_apiserver; do $program --version; done
  /usr/lib/xce/slurm/squeue --version
  env -i sbatch --version
  ldconfig -p | grep -q libxce.so.0' || fail "they do not fit together"
step "use them"
inside "$work/root" <<< "$use"'
  XDG_CACHE_HOME=/tmp/cache PYTHONPATH=/packages/python python3 /packages/xce_test.py' || fail "a job did not run"

step "upgrade them"
newer=$version+1
for package in "$work"/packages/*.deb; do
  dpkg-deb -R "$package" "$work/newer"
  sed -i "/^Version:\|^Depends:/s/$version/$newer/g" "$work/newer/DEBIAN/control"
  dpkg-deb -Zgzip -z1 --root-owner-group -b "$work/newer" "$work/root/packages/$(basename "$package")" > /dev/null
  rm -r "$work/newer"
done
inside "$work/root" <<< "dpkg -i /packages/*.deb > /log 2>&1 || { tail /log; exit 1; }
  [ \"\$(dpkg-query -f '\${Version}' -W xce-worker)\" = $newer ]" || fail "they cannot be upgraded"
inside "$work/root" <<< "$use"'
  xce job 1 | grep -q COMPLETED || { echo "the first job is forgotten"; exit 1; }' || fail "a job did not run after the upgrade"

step "remove them"
inside "$work/root" <<< '
  names=$(dpkg-query -f "\${Package} \${Version}\n" -W | sed -n "s/ .*+1$//p")
  dpkg --purge $names > /log 2>&1 || { tail /log; exit 1; }
  left=$(find / -xdev \( -path /packages -o -path /tmp -o -path /var/lib/xce -o -path /run -o -path /proc \) -prune -o \( -name "xce*" -o -name "_xce*" -o -name "libxce*" \) -print)
  [ -z "$left" ] || { echo "they leave $left"; exit 1; }' || fail "they cannot be removed"
rm -rf --one-file-system "$work/root"

step "use the tarball elsewhere"
make_root "$work/other" trixie
tar -C "$work/other/opt" -xf "$work"/packages/*.tar.gz
inside "$work/other" <<< "export PATH=/opt/xce/bin:/opt/xce/sbin:\$PATH$use" || fail "a job did not run by the tarball"
step "all is well"
