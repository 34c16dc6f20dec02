#!/bin/bash
# The shared library exports exactly what the headers promise, under the right name, and the signatures of the
# functions are those of libxce.map.
set -euo pipefail
lib=libxce/abi/libxce.so.0
fail() { printf 'exports_test: %s\n' "$*" >&2; exit 1; }

# Each function as a line of the map: its name, and its signature as a comment.
signatures=$(sed -E '/^#/d; s@//.*@@' libxce/include/xce/*.h | tr '\n' ' ' | sed -E 's@/\*([^*]|\*+[^*/])*\*+/@@g' |
  tr ';' '\n' | sed -nE 's/ +/ /g; s/\( /(/; s/.*XCE_API (.*[ *])(xce[a-z_]+)\((.*)\)$/\2;  # \1(\3)/p' | sort -u)
if ! difference=$(diff <(printf '%s\n' "$signatures") <(sed -nE 's/^ +(xce.*)/\1/p' libxce/abi/libxce.map | sort -u)); then
  fail "headers (<) and libxce/abi/libxce.map (>) differ:" "$difference" "
A new function: copy its line. A changed one breaks the programs that call it (L1.3)."
fi
promised=$(sed 's/;.*//' <<<"$signatures")
declared=$(sed 's@/\*.*\*/@@' libxce/include/xce/*.h | grep -oE '^[a-z].*\bxce[a-z_]+\(' | grep -v typedef || true)
[ -z "$declared" ] || fail "declared without XCE_API: $declared"
exported=$(nm -D --defined-only --with-symbol-versions "$lib" | awk '$2 == "T" {print $3}' | sed 's/@@XCE_0$//' | sort -u)
if ! difference=$(diff <(printf '%s\n' "$promised") <(printf '%s\n' "$exported")); then
  fail "headers (<) and exports (>) differ; mend libxce/abi/libxce.map:" "$difference"
fi
others=$(nm -D --defined-only "$lib" | awk '$2 != "T" && !($2 == "A" && $3 ~ /^XCE_0/)')
[ -z "$others" ] || fail "exports more than functions: $others"

readelf -d "$lib" | grep -q 'SONAME.*\[libxce.so.0\]' || fail "the SONAME is not libxce.so.0"
# A build with conda-forge's toolchain loads its libraries from there.
for folder in $(readelf -d "$lib" | sed -nE 's/.*(RPATH|RUNPATH).*\[(.*)\]/\2/p' | tr : ' '); do
  [[ -n ${XCE_TOOLCHAIN:-} && $folder = "$XCE_TOOLCHAIN/conda/lib" ]] || fail "has a search path of its own: $folder"
done
printf '%s functions, SONAME libxce.so.0\n' "$(printf '%s\n' "$exported" | wc -l)"
