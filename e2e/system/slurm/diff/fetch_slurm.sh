#!/bin/bash
# usage: fetch_slurm.sh [24.11|26.05]
#
# Unpacks Debian's Slurm and MariaDB into the cache, for real_slurm.sh. Installing them would start
# their daemons and put a second sbatch on PATH. 24.11, the default, comes with a root of Debian 13.
# 26.05, for e2e/system/slurm/blocks, is only a controller and its clients in a root of Debian
# unstable.
set -euo pipefail
release=${1:-24.11}
target=${XDG_CACHE_HOME:-$HOME/.cache}/xce/slurm-$release

fail() {
  echo "fetch_slurm.sh: $*" >&2
  exit 1
}

# Only the upstream version is pinned, because Debian's mirrors drop superseded revisions.
unpack_debian_13() {
  local version=24.11.5
  local packages=(slurmctld slurmd slurmdbd slurm-wlm-mysql-plugin slurm-client mariadb-server-core
    mariadb-client-core base-files bash coreutils dash findutils grep hostname iproute2 libc-bin
    mawk mount munge python3 sed slurm-wlm-jwt-plugin slurmrestd util-linux)
  unshare --mount mmdebstrap --quiet --mode=root --variant=extract --include="${packages[*]}" \
    --aptopt='Acquire::Check-Valid-Until "false"' trixie "$work/root"
  grep -qF "$version" "$work/root/usr/sbin/slurmdbd" ||
    fail "Debian 13's Slurm is not version $version"
  ln -s mawk "$work/root/usr/bin/awk"
}

unpack_debian_unstable() {
  unshare --mount mmdebstrap --quiet --mode=root --variant=extract \
    --include="slurmctld slurmrestd slurm-client slurm-wlm-jwt-plugin base-files coreutils dash" \
    --aptopt='Acquire::Check-Valid-Until "false"' sid "$work/root"
  grep -qF "$release." "$work"/root/usr/sbin/slurmctld* ||
    fail "Debian unstable's Slurm is no longer version $release"
}

[ ! -d "$target" ] || exit 0
[ "$(id -u)" = 0 ] || fail "needs root"
mkdir -p "$(dirname "$target")"
work=$(mktemp -d "$target.XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT
mkdir "$work/root"
case $release in
  24.11) unpack_debian_13 ;;
  26.05) unpack_debian_unstable ;;
  *) fail "the release must be 24.11 or 26.05" ;;
esac
for name in slurmctld slurmd slurmstepd; do
  [ -e "$work/root/usr/sbin/$name" ] || ln -s "$name-wlm" "$work/root/usr/sbin/$name"
done
mv -T "$work/root" "$target"
