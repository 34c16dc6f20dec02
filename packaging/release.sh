#!/bin/bash
# packaging/release.sh TAG DIR: puts the files of a release into the new directory DIR.
set -euo pipefail

fail() {
  printf 'release.sh: %s\n' "$*" >&2
  exit 2
}

[ $# = 2 ] || fail "usage: packaging/release.sh TAG DIR"
out=$(realpath -m -- "$2")
cd "$(dirname "$0")/.."
version=$(<VERSION)
[ "$1" = "v$version" ] || fail "the tag is '$1', but the file VERSION needs the tag v$version"
[ ! -e "$out" ] || fail "$out exists already; its files would get into the release"

./dev package --image --out "$out"
tar -C packaging/helm --sort=name --owner=0 --group=0 -czf "$out/xce-$version.tgz" xce
install -m 644 bazel-bin/packaging/licenses/third-party-licenses.txt "$out"
cd "$out"
sums=$(sha256sum -- *)
printf '%s\n' "$sums" | tee SHA256SUMS
