#!/bin/bash
# Unpacks Debian's nginx into the cache, and prints the program's path. Installing the package would
# start a web server.
set -euo pipefail
target=${XDG_CACHE_HOME:-$HOME/.cache}/xce/nginx
if [ ! -d "$target" ]; then
  mkdir -p "$(dirname "$target")"
  work=$(mktemp -d "$target.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  apt-get download -qq nginx >&2
  dpkg-deb --extract nginx_*.deb root
  mv -T root "$target"
fi
printf %s "$target/usr/sbin/nginx"
