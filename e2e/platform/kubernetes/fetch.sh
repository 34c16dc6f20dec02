#!/bin/bash
# Puts the programs that ./dev test kubernetes needs into the cache, and prints their directory.
# Quick when they exist already. The container runtime is only unpacked, for the virtual machine.
set -euo pipefail

from_conda=(kubernetes-{server,node,client}'=1.34.3' 'kubernetes-helm=4.2.0'
  'etcd=3.4.16' 'coredns=1.8.4')
from_debian=(containerd runc containernetworking-plugins)
digest=$(sha256sum <<<"${from_conda[*]} ${from_debian[*]}" | cut -c1-12)
top=${XDG_CACHE_HOME:-$HOME/.cache}/xce/kubernetes-$digest

if [ ! -e "$top/done" ]; then
  if ! command -v micromamba >/dev/null; then
    echo "test-kubernetes: micromamba is not on PATH; see https://mamba.readthedocs.io" >&2
    exit 1
  fi
  echo "test-kubernetes: installing ${from_conda[*]} ${from_debian[*]} into $top" >&2
  rm -rf "$top"
  mkdir -p "$top/debian"
  micromamba create --quiet --yes --override-channels --channel conda-forge \
    --prefix "$top/conda" "${from_conda[@]}" >&2
  cd "$top/debian"
  apt-get -qq update >&2
  apt-get -qq -o APT::Sandbox::User=root download "${from_debian[@]}" >&2
  for package in *.deb; do dpkg-deb --extract "$package" .; done
  rm ./*.deb
  touch "$top/done"
fi
echo "$top"
