#!/bin/bash
# Installs the REST client, and then runs rest.py in a site that has no network and keeps losing its
# primary.
set -euo pipefail

if ! unshare --net true 2>/dev/null; then
  echo "skipped all: a network namespace needs root"
  exit 0
fi
e2e/system/slurm/rest.py --install
exec unshare --net sh -ec 'ip link set lo up; exec e2e/framework/site --or-skip --kill 3 e2e/system/slurm/rest.py'
