#!/bin/bash
# usage: in_site.sh [NAME...]
#
# Installs the frameworks, and then runs them in a site that keeps losing its primary. The site's
# hosts reach each other and nothing else.
set -euo pipefail

if ! unshare --net true 2>/dev/null; then
  echo "skipped all: a network namespace needs root"
  exit 0
fi
e2e/external/frameworks/frameworks.py --install "$@" >&2
exec e2e/framework/site --or-skip --network --gpu-hosts 2 --kill 5 e2e/external/frameworks/frameworks.py "$@"
