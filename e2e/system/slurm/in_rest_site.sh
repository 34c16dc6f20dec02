#!/bin/bash
# Runs rest.py in a site that has no network and keeps losing its primary. With --client, it first
# installs a REST client, and tests only that.
set -euo pipefail

[ "${1:-}" != --client ] || e2e/system/slurm/rest.py --install
exec unshare --net sh -ec 'ip link set lo up; exec "$@"' sh \
  e2e/framework/site --kill 3 e2e/system/slurm/rest.py "$@"
