#!/bin/bash
# test.sh VERSION [TEST...]: runs tests of python/testing, such as keys_test, on that version of
# Python, with the programs in bazel-bin. The last line is "N passed, N failed".
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."

version=${1:-}
python=$(tools/python/fetch.sh "$version")
shift
if [ $# = 0 ]; then
  for file in python/testing/*_test.py; do
    name=$(basename "$file" .py)
    case $name in
      cpython_test | install_test) ;; # these need Debian's packages
      *) set -- "$@" "$name" ;;
    esac
  done
fi

passed=0 failed=0
for name; do
  if timeout 900 "$python" -B "python/testing/$name.py"; then
    passed=$((passed + 1))
  else
    echo "FAILED $version $name"
    failed=$((failed + 1))
  fi
done
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
