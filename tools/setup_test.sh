#!/bin/bash
# The function 'backports' of setup.sh, with stand-ins for apt that contact no server.
set -euo pipefail
eval "$(sed -n '/^backports() {/,/^}/p' tools/setup.sh)"

say() { :; }
die() { exit 1; }
mirror_of_debian() { echo http://mirror.example/debian; }
source_in() { sed -n 's/^URIs: //p' "$(grep -o '/[^ ]*/parts' <<<"$*")/backports.sources"; }
as_root() { if [ "$1" = rm ]; then "$@"; else [[ $(source_in "$@") =~ $has_suite ]]; fi; }
apt_install() { [[ $(source_in "$@") =~ $has_package ]] && source_in "$@"; }

expect() { # HAS_SUITE HAS_PACKAGE SOURCE: the first two are patterns of servers
  local used has_suite=$1 has_package=$2
  used=$(backports libraft0) || used=none
  [[ $used = *"$3"* ]] || {
    echo "with the suite on '$1' and the package on '$2', the source is '$used' instead of '$3'"
    exit 1
  }
}

expect . . mirror.example
expect archive . archive.debian.org
expect . archive archive.debian.org
expect nowhere . none
