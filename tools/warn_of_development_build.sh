#!/bin/bash
# usage: warn_of_development_build.sh BUILT. Warns if the programs in that folder are unoptimized.
set -euo pipefail
version=$(${XCE_EMULATOR:+"$XCE_EMULATOR"} "$1/cli/xce" --version)
[ "$version" = "xce $(<VERSION)" ] ||
  echo "warning: this is $version. For a real cluster, first run: ./dev build --config=release //packaging:programs" >&2
