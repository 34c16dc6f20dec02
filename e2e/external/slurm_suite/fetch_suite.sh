#!/bin/bash
# Unpacks the regression tests of Debian's Slurm source package into the cache. They are under the
# GPL and are never copied into this repository.
set -euo pipefail
archive=slurm-wlm_24.11.5.orig.tar.gz
sha256=e1a5547edd212c38b5e3230a284133f777b32746551f094aaa81cc4af375e332
target=${XDG_CACHE_HOME:-$HOME/.cache}/xce/slurm-suite-${sha256:0:8}
[ ! -d "$target" ] || exit 0
mkdir -p "$(dirname "$target")"
work=$(mktemp -d "$target.XXXXXX")
trap 'rm -rf "$work"' EXIT
# shellcheck disable=SC2016 # apt expands it
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Codename: bookworm' 'Origin: Debian' | sed -n 1p)
[ -n "$mirror" ] || {
  echo "fetch_suite.sh: apt knows no mirror of Debian 12; run apt-get update" >&2
  exit 1
}
/usr/lib/apt/apt-helper -qq -o APT::Sandbox::User=root download-file \
  "${mirror%/}/pool/main/s/slurm-wlm/$archive" "$work/$archive" "SHA256:$sha256"
mkdir "$work/tests"
tar -xzf "$work/$archive" -C "$work/tests" --strip-components=3 --wildcards '*/testsuite/expect/*'
mv "$work/tests" "$target"
