#!/bin/bash
# hardening_test.sh FILE...: each program and library of the release build is hardened.
set -euo pipefail
failed=0

expect() { # FILE WHAT PATTERN: the pattern is looked for in the ELF headers and symbols
  local headers
  headers=$(readelf --wide --file-header --program-headers --dynamic --syms "$1")
  grep -qE "$3" <<<"$headers" && return
  echo "$1 lacks $2"
  failed=1
}

for file; do
  expect "$file" "position-independent code" 'Type: +DYN'
  expect "$file" "read-only relocations" 'GNU_RELRO'
  expect "$file" "immediate binding" 'BIND_NOW'
  expect "$file" "a stack that is not executable" 'GNU_STACK.* RW +0x'
  # A static program always has this symbol, but it is compiled with the others' flags.
  expect "$file" "the stack protector" '__stack_chk_fail'
done
# Not every program calls a function that _FORTIFY_SOURCE replaces.
expect worker/xcecd "_FORTIFY_SOURCE" '__[a-z]+_chk@'
exit "$failed"
