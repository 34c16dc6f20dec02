#!/bin/bash
# A report from a child process fails the test, although the parent ignores the child's exit code.
set -euo pipefail
wrapper=$PWD/tools/build/sanitized_test.sh
cd "$TEST_TMPDIR"

cat >faults.c <<'SOURCE'
#include <stdlib.h>
int main(int argc, char** argv) {
  volatile int number = 2147483647;
  char* volatile bytes = malloc(1);
  free(bytes);
  if (argv[1][0] == 'o') number += argc;
  return argv[1][0] == 'u' ? *bytes : 0;
}
SOURCE
gcc -fsanitize=address,undefined -fno-sanitize-recover=undefined -static-libasan -static-libubsan faults.c -o faults

expect() { # EXIT_CODE TEXT SCRIPT
  local code=0
  ASAN_OPTIONS=detect_leaks=0 "$wrapper" sh -c "$3" >output 2>&1 || code=$?
  [ "$code" = "$1" ] && grep -q "$2" output && return
  echo "FAILED: '$3' exited with $code and printed:"
  cat output
  exit 1
}
expect 0 finished './faults none; echo finished'
expect 7 finished './faults none; echo finished; exit 7'
expect 1 heap-use-after-free './faults use-after-free 2>/dev/null; true'
expect 1 'signed integer overflow' './faults overflow 2>/dev/null; true'
