#!/bin/bash
# Installs the programs that ./dev test mpi needs from conda-forge, and prints their directory.
# Quick when they exist already. Needs root: jobs run as another user, who must be able to read them.
set -euo pipefail
umask 022

# A prefix, then its packages.
environments='apptainer apptainer=1.4.5
openmpi5 openmpi=5.0.11 libpmix=5.0.8
mpich5 mpich=5.0.2
pmix3.2 openmpi=4.1.6
pmix4.2.8 openmpi=5.0.2
pmix6 libpmix=6.1.0'
top=/var/cache/xce/mpi-$(sha256sum <<<"$environments" | cut -c1-12)

die() {
  echo "test-mpi: $*" >&2
  exit 1
}

[ "$(id -u)" = 0 ] || die "these tests need root"
while read -r -u 3 name packages; do
  [ ! -e "$top/$name.done" ] || continue
  command -v micromamba >/dev/null || die "micromamba is not on PATH; see https://mamba.readthedocs.io"
  echo "test-mpi: installing $packages into $top/$name" >&2
  rm -rf "${top:?}/$name"
  # shellcheck disable=SC2086  # several packages
  micromamba create --quiet --yes --override-channels --channel conda-forge --prefix "$top/$name" $packages >&2
  touch "$top/$name.done"
done 3<<<"$environments"
# conda-forge has no package of PMIx 3, but this part of Open MPI 4 is the complete library.
ln -sfn openmpi/mca_pmix_pmix3x.so "$top/pmix3.2/lib/libpmix.so.2"
echo "$top"
