#!/bin/bash
# usage: faults.sh [--record | --recorded] [BUILT]
#
# Compares the output of scenes.sh on XCE with that on real Slurm. --record only writes Slurm's to
# answers.txt, and --recorded uses that file instead of Slurm. Run it in the project's root.
set -euo pipefail
here=$PWD/e2e/system/slurm/faults
mode=
case ${1:-} in --record | --recorded) mode=$1 && shift ;; esac

ask_slurm() {
  "$here/../diff/fetch_slurm.sh"
  "$here/../diff/real_slurm.sh" "$here/scenes.sh"
}

case $mode in
  --record)
    theirs=$(ask_slurm) && echo "$theirs" >"$here/answers.txt"
    exit
    ;;
  --recorded) theirs=$(cat "$here/answers.txt") ;;
  *) theirs=$(ask_slurm) ;;
esac
ours=$("${1:-bazel-bin}/e2e/framework/site" "$here/scenes.sh")
passed=0 failed=0
while IFS= read -r line; do
  if grep -qxF "$line" <<<"$ours"; then
    passed=$((passed + 1))
  else
    failed=$((failed + 1))
    printf 'FAILED\n  Slurm: %s\n  XCE:   %s\n' "$line" "$(grep -F "${line%%: *}: " <<<"$ours")"
  fi
done <<<"$theirs"
echo "$passed passed, $failed failed"
((passed > 0 && failed == 0))
