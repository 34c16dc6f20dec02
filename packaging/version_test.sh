#!/bin/bash
# version_test.sh development|release: each program says whether it is a development build.
set -euo pipefail
failed=0
for program in cli/xce controller/xce_controller scheduler/xce_scheduler worker/xcecd apiserver/xce_apiserver; do
  said=$("$program" --version)
  build=release
  [[ $said != *"(development build)"* ]] || build=development
  [ "$build" != "$1" ] || continue
  echo "$program is a $1 build, but says: $said"
  failed=1
done
exit "$failed"
