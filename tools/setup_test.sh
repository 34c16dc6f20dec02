#!/bin/bash
# How the set-up and the arm64 toolchain install backports, with stand-ins for apt that contact no server.
set -euo pipefail
# shellcheck source=backports.sh
. tools/backports.sh
eval "$(sed -n '/^backports() {/,/^}/p' tools/setup/debian.sh)"
eval "$(sed -n '/^apt_for() {/,/^}/p' tools/arm64/toolchain.sh)"
cd "$TEST_TMPDIR"

die() { exit 1; }
mirror_of_debian() { echo http://mirror.example/debian; }
source_in() { sed -n 's/^URIs: //p' "$(grep -o '/[^ ]*/parts' <<<"$*")/backports.sources"; }
as_root() { "$@"; }
apt_install() { [[ $(source_in "$@") =~ $has_package ]] && source_in "$@"; }
apt-get() {
  case $* in
    indextargets*) echo "deb [] $(mirror_of_debian) bookworm main" ;;
    *update) [[ $(source_in "$@") =~ $has_suite ]] ;;
    *) apt_install "$@" ;;
  esac
}

expect() { # HAS_SUITE HAS_PACKAGE SOURCE: the first two are patterns of servers
  local command used has_suite=$1 has_package=$2
  for command in backports "apt_for arm64 install"; do
    used=$($command libraft0) || used=none
    [[ $used = *"$3"* ]] || {
      echo "with the suite on '$1' and the package on '$2', $command uses '$used' instead of '$3'"
      exit 1
    }
  done
}

expect . . mirror.example
expect archive . archive.debian.org
expect . archive archive.debian.org
expect nowhere . none
