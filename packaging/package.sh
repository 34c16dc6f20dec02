#!/bin/bash
# Makes the packages of a release of what has been built: "packaging/package.sh --help" tells more.
set -euo pipefail
cd "$(dirname "$0")/.."

usage() {
  cat <<'TEXT'
usage: packaging/package.sh [--built DIR] [--out DIR] [--toolchain DIR] [--image]

Makes Debian packages, the wheel of the Python package, and a tarball for other distributions.

  --built DIR    where the built programs are (default bazel-bin)
  --out DIR      where the packages go (default packages)
  --toolchain DIR  the programs were built with this portable toolchain: bundle its libraries, and also make RPMs
  --image        also make an OCI image of the Debian packages; needs mmdebstrap, umoci and a Debian mirror
TEXT
}
fail() { printf 'package.sh: %s\n' "$*" >&2; exit 2; }

built=bazel-bin out=packages toolchain='' image=''
while [ $# -gt 0 ]; do
  case $1 in
    --built) built=${2:?--built needs a directory}; shift ;;
    --out) out=${2:?--out needs a directory}; shift ;;
    --toolchain) toolchain=${2:?--toolchain needs a directory}; shift ;;
    --image) image=yes ;;
    -h | --help) usage; exit 0 ;;
    *) usage >&2; fail "there is no option '$1'" ;;
  esac
  shift
done
version=$(cat VERSION)
tools/warn_of_development_build.sh "$built"
mkdir -p "$out"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

make_debs() {
  mkdir "$scratch/xce"
  cp -rL packaging/debian "$scratch/xce/debian"
  printf 'xce (%s) bookworm; urgency=medium\n\n  * Release %s.\n\n -- The XCE developers <xce@example.org>  %s\n' \
    "$version" "$version" "$(date -R -r VERSION)" > "$scratch/xce/debian/changelog"
  (
    export SOURCE=$PWD BUILT TOOLCHAIN=${toolchain:+$(realpath "$toolchain")}
    BUILT=$(realpath "$built")
    cd "$scratch/xce" && dh binary
  ) > "$scratch/log" 2>&1 || { tail -n 40 "$scratch/log" >&2; fail "the Debian packages could not be made"; }
  mv "$scratch"/*.deb "$out"
}
make_debs
[ -z "$image" ] || packaging/image/build.sh "$out"
[ -z "$toolchain" ] || packaging/rpm/build.sh "$built" "$toolchain" "$out"

# The tarball works wherever it is unpacked.
tree=$scratch/tree/opt/xce
tools/install.sh --built "$built" --destdir "$scratch/tree" /opt/xce 2> /dev/null
tools/install.sh --built "$built" --destdir "$scratch/tree" --slurm /opt/xce 2> /dev/null
python3 -B packaging/bundle.py "$tree" lib ${toolchain:+"$toolchain"}
tar -C "$tree/.." --owner=0 --group=0 -czf "$out/xce-$version-linux-${XCE_MACHINE:-$(uname -m)}${toolchain:+-glibc2.28}.tar.gz" xce

packaging/wheel.sh --library "$tree/lib/libxce.so.$version" --license "$tree/share/doc/xce/third-party-licenses.txt" --out "$out"
ls "$out" | sed "s|^|$out/|"
