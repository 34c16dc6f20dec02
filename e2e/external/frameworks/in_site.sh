#!/bin/bash
# usage: in_site.sh [NAME...]
#
# Installs the frameworks, and then runs them in a site that keeps losing its primary. The site's
# hosts reach each other and nothing else.
set -euo pipefail

e2e/external/frameworks/frameworks.py --install "$@" >&2
exec e2e/framework/site --network --gpu-hosts 2 --kill 5 e2e/external/frameworks/frameworks.py "$@"
