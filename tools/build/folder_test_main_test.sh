#!/bin/bash
# A folder's test binary runs exactly the tests of the files that the target names.
set -euo pipefail
folder=tools/build/testdata/folder
unset XML_OUTPUT_FILE TEST_PREMATURE_EXIT_FILE

expect() { # WANTED FILES [FLAG...]
  local ran
  ran=$(XCE_TEST_FILES=$2 "$folder/folder_tests" "${@:3}" | sed -n 's/^\[ RUN *\] //p' | sort | xargs)
  [ "$ran" = "$1" ] || {
    echo "files '$2' ${*:3}: ran '$ran', expected '$1'"
    exit 1
  }
}

expect "Shared.First Shared.Other" "$folder/first_test.cc"
expect "Each/Second.Value/0 Shared.Second" "$folder/second_test.cc"
expect "Shared.First" "$folder/first_test.cc" --gtest_filter='*First:*Second'
expect "Shared.Other" "$folder/first_test.cc" --gtest_filter='-*First'
if XCE_TEST_FILES=$folder/none.cc "$folder/folder_tests"; then
  echo "a target without tests passed"
  exit 1
fi
if "$folder/folder_tests" --gtest_filter=Renamed.Case; then
  echo "a filter that matches no test passed"
  exit 1
fi
TESTBRIDGE_TEST_ONLY=Other.Target "$folder/folder_tests"
GTEST_TOTAL_SHARDS=2 GTEST_SHARD_INDEX=1 "$folder/folder_tests" --gtest_filter='*First'
