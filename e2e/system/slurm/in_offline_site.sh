#!/bin/bash
# usage: in_offline_site.sh SECONDS PAGE...
#
# Installs the pages' clients, and then follows the pages in a site that has no network, so that no
# client can look for updates or cloud metadata. The primary is killed every SECONDS.
set -euo pipefail

e2e/system/slurm/pages.py --install "${@:2}" >&2
exec unshare --net sh -ec 'ip link set lo up; exec "$@"' sh \
  e2e/framework/site --kill "$1" e2e/system/slurm/pages.py "${@:2}"
