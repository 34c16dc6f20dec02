#!/bin/bash
# ./dev package --portable: builds the programs for glibc 2.28 and packages them.
set -euo pipefail
cd "$(dirname "$0")/../.."
arguments=()
for argument in "$@"; do [ "$argument" = --portable ] || arguments+=("$argument"); done
toolchain=$(tools/portable/toolchain.sh)
# An output directory and links of its own leave bazel-bin as it is.
bazel build --config=release --config=portable --repo_env=CC="$toolchain/bin/gcc" --define=toolchain="$toolchain" \
  --{repo,action}_env=XCE_TOOLCHAIN="$toolchain" --action_env=PATH="$toolchain/bin:/usr/bin:/bin" \
  --platform_suffix=portable --symlink_prefix=bazel-portable- //packaging:programs
exec packaging/package.sh --built bazel-portable-bin --toolchain "$toolchain/conda" \
  --out packages/portable "${arguments[@]}"
