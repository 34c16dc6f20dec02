#!/bin/bash
# sanitized_test.sh COMMAND...: runs a test, and fails it if any of its processes wrote a sanitizer
# report. A cluster survives the death of a daemon, so the test's own exit code is not enough.
set -uo pipefail

reports=$(mktemp -d /tmp/xce-sanitizer.XXXXXX) || exit 1
trap 'rm -rf "$reports"' EXIT
chmod 1777 "$reports" # jobs may run as other users
for options in ASAN_OPTIONS TSAN_OPTIONS UBSAN_OPTIONS; do
  export "$options=${!options:-}:log_path=$reports/report"
done
# A forked child would report its parent's threads as leaked.
TSAN_OPTIONS+=:report_thread_leaks=0:suppressions=$PWD/tools/build/tsan.supp

"$@"
code=$?

for report in "$reports"/*; do
  # A process that is killed during its leak check leaves a warning without a summary.
  grep -qsE '^SUMMARY: |: runtime error: ' "$report" || continue
  echo "--- sanitizer report of process ${report##*.}"
  cat "$report"
  code=1
done
exit "$code"
