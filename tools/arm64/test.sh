#!/bin/bash
# ./dev test arm64 [TEST...]: builds for both architectures, and runs e2e/system/worker/arm64_test.py.
set -euo pipefail
cd "$(dirname "$0")/../.."
[ "$(id -u)" = 0 ] || { echo "test-arm64: these tests need root" >&2 && exit 1; }
[ "$(uname -m)" = x86_64 ] || { echo "test-arm64: run this on x86-64; on arm64, run ./dev test" >&2 && exit 1; }
rm -rf packages/test-arm64
tools/arm64/package.sh --out packages/test-arm64
tools/arm64/build.sh //e2e/features/formats:{kept_test,replay_test,schema_test}
bazel build //packaging:programs //e2e/features/formats:xce_controller_small
ARM64_TOOLCHAIN=$(tools/arm64/toolchain.sh) ARM64_PACKAGES=$PWD/packages/test-arm64 ARM64_BUILT=$PWD/bazel-arm64-bin \
  exec env -C bazel-bin python3 -B "$PWD/e2e/system/worker/arm64_test.py" --verbose "$@"
