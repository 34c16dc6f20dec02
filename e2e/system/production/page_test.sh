#!/bin/bash
# docs/admin/deploy.md does what it says. All that it starts and mounts ends with this process.
set -eu
[ "$(id -u)" = 0 ] || { echo "hosts need root"; exit 1; }
TEST_TMPDIR=${TEST_TMPDIR:-$(mktemp -d)} # a test's folder
export TEST_TMPDIR
exec unshare --mount --net --pid --fork --kill-child --mount-proc python3 e2e/system/production/follow.py docs/admin/deploy.md
