#!/bin/bash
# Builds the wheel of the Python package, with libxce and the libraries that it needs inside.
set -euo pipefail
source=$(dirname "$0")/../python

usage() {
  cat <<'TEXT'
usage: packaging/wheel.sh --library FILE --out DIR [--license FILE]

  --library FILE   the libxce.so.0 to include; it determines the wheel's manylinux tag
  --out DIR        where the wheel goes
  --license FILE   a file of license notices to include
TEXT
}
fail() {
  printf 'wheel.sh: %s\n' "$*" >&2
  exit 2
}

library='' out='' license=''
while [ $# -gt 0 ]; do
  case $1 in
    --library) library=${2:?--library needs a file} ;;
    --out) out=${2:?--out needs a directory} ;;
    --license) license=${2:?--license needs a file} ;;
    -h | --help) usage && exit ;;
    *) fail "unknown option '$1'; see --help" ;;
  esac
  shift 2
done
[[ -f $library && -n $out ]] || fail "give an existing --library, and --out; see --help"
mkdir -p "$out"
out=$(realpath "$out")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

lib=$scratch/xce/lib
cp -rL "$source"/{README.md,pyproject.toml,xce} "$scratch"
mkdir "$lib"
install -m 755 "$library" "$lib/libxce.so.0"

# Every manylinux system has these. A second libstdc++ would clash with other extension modules.
systems='^(ld-linux.*|lib(c|m|dl|rt|pthread|resolv|z|gcc_s|stdc\+\+))\.so'
needed=$(ldd "$library")
! grep 'not found' <<<"$needed" >&2 || fail "$library needs libraries that are missing"
# A process has one library per name, so the copies get names of their own: Python's ssl module must
# not end up with our libssl.
while read -r name arrow path _; do
  if [[ $arrow == '=>' && ! $name =~ $systems ]]; then
    install -m 755 "$path" "$lib/libxce-${name#lib}"
  fi
done <<<"$needed"
for file in "$lib"/*; do
  strip --strip-unneeded "$file"
  # One change per call: patchelf 0.14 corrupts the symbol versions when changes are combined.
  for name in $(patchelf --print-needed "$file"); do
    [[ $name =~ $systems ]] || patchelf --replace-needed "$name" "libxce-${name#lib}" "$file"
  done
  patchelf --set-soname "${file##*/}" "$file"
  patchelf --set-rpath "\$ORIGIN" "$file"
done

# The tag names the oldest glibc, of systems whose libstdc++ is also new enough.
newest() { objdump -p "$lib"/* | sed -n "s/.* $1\.\([0-9]*\).*/\1/p" | sort -n | tail -n 1; }
glibc=$(newest GLIBC_2)
glibcxx=$(newest 'GLIBCXX_3\.4')
for pair in 0:28 25:31 29:34 30:35 31:39; do
  if ((${glibcxx:-0} >= ${pair%:*} && glibc < ${pair#*:})); then glibc=${pair#*:}; fi
done
printf '[bdist_wheel]\nplat_name = manylinux_2_%s_%s\n' "$glibc" "${XCE_MACHINE:-$(uname -m)}" >"$scratch/setup.cfg"

[ -z "$license" ] || cp "$license" "$lib/NOTICE"
cd "$scratch"
PATH=${XCE_TOOLCHAIN:+$XCE_TOOLCHAIN/programs/bin:}/usr/bin python3 -c 'import sys, setuptools.build_meta as b; b.build_wheel(sys.argv[1])' "$out" \
  >log 2>&1 || {
  tail -n 40 log >&2
  fail "the wheel could not be built"
}
