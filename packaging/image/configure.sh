#!/bin/bash
# Runs inside the root of the image, in which build.sh has put it beside XCE's packages.
set -euo pipefail

DEBIAN_FRONTEND=noninteractive apt-get -qq --no-install-recommends install /tmp/xce/*.deb >/dev/null
rm -r /tmp/xce

# The chart runs the controller, the scheduler and the API server with these numbers.
systemd-sysusers --inline 'u xce 900 "XCE daemons" /var/lib/xce'
mkdir -p /etc/xce/pki

# The chart mounts the cluster's users here. A worker drains itself if these files are missing.
touch /var/lib/extrausers/{passwd,group}
sed -i -E 's/^(passwd|group):.*/\1: files extrausers/' /etc/nsswitch.conf
