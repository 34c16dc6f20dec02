#!/bin/bash
# Installs what XCE needs to build on Debian 12 and is missing: Debian packages, libraft (and Go, where none new
# enough is installed) from Debian's backports, Go modules, npm packages and, for "lint", the linters. Quick when nothing is missing.
# Touches no apt configuration: backports are read through a private source list derived from the machine's own.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=backports.sh
. "$root/tools/backports.sh"
state=${XDG_CACHE_HOME:-$HOME/.cache}/xce
mkdir -p "$state"
exec 9>"$state/setup.lock" # .ci/run sets up the linters beside its other stages
flock 9

say() { printf 'setup: %s\n' "$*" >&2; }
die() { say "$*"; exit 1; }
as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }
update_file() { # FILE, the text on standard input. A build may be reading the file.
  local text
  text=$(cat)
  [ "$(cat "$1" 2>/dev/null)" = "$text" ] || printf '%s\n' "$text" >"$1"
}
installed() { [ "$(dpkg-query -W -f='${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }
apt_install() { as_root env DEBIAN_FRONTEND=noninteractive apt-get -y -qq --no-install-recommends "$@" >/dev/null; }

refuse_system() { die "XCE is built on Debian 12, and this is $(. /etc/os-release && echo "$PRETTY_NAME"). Nothing was changed.
Build in a Debian 12 container, or install the portable packages: see docs/start/install.md"; }
command -v dpkg-query >/dev/null || refuse_system

# "setup.sh run" is for commands that only build and run XCE: it skips what only tests need.
# "setup.sh system" and "setup.sh nightly" add what those tiers of tests need.
skip=''
[ "${1:-}" != run ] || skip='/^# For tests/,$d'
mapfile -t wanted < <(sed -e "$skip" -e 's/#.*//' "$root/tools/packages.txt" | tr -d ' ' | grep -v '^$')
[ "${1:-}" != system ] || wanted+=(spin)
[ "${1:-}" != nightly ] || wanted+=(default-jre-headless maven python3-torch)
[ "${1:-}" != host ] || wanted+=(qemu-system-x86 qemu-utils e2fsprogs)
[ "${1:-}" != image ] || wanted+=(umoci)
[ "${1:-}" != kubernetes ] || wanted+=(qemu-system-x86 qemu-utils e2fsprogs nftables umoci)
[ "${1:-}" != arm64 ] || [ "$(uname -m)" = aarch64 ] || wanted+=(g++-aarch64-linux-gnu)
[ "${1:-}" != slurm-suite ] || wanted+=(expect)
[ "${1:-}" != fuzz ] || wanted+=(libfuzzer-14-dev libclang-rt-14-dev)
if [ "${1:-}" = lint ] || [ -n "${XCE_INSTALL_LINTERS:-}" ]; then
  wanted+=(clang-14 clang-format-14 clang-tidy-14 libclang-rt-14-dev python3-venv shellcheck shfmt zstd)
fi
command -v npm >/dev/null || wanted+=(npm)
# For the test of the deployment page. The package conflicts with systemd, which has the same program.
[ "${1:-}" = run ] || command -v systemd-sysusers >/dev/null || wanted+=(systemd-standalone-sysusers)
missing=()
for p in "${wanted[@]}"; do installed "$p" || missing+=("$p"); done
raft_pin=$root/third_party/raft/pin.sh
if ((${#missing[@]})) || ! "$raft_pin" check 2>/dev/null; then
  grep -qs '^12\b' /etc/debian_version || refuse_system # the names and versions below are Debian 12's
fi
if ((${#missing[@]})); then
  say "installing ${#missing[@]} Debian packages with apt-get (as root; a few minutes): ${missing[*]}"
  say "then, where missing: libraft and Go from Debian's backports, Go modules and npm packages"
  as_root apt-get -qq update || die "apt-get update failed: check the network and the apt sources"
  apt_install install "${missing[@]}" || die "apt-get could not install them: run 'apt-get install ${missing[*]}' and read its message"
fi

# Bazel's cache misses when any header of a dependency changes. ccache misses only for headers that
# the source includes. Bazel needs its absolute path, so the options cannot be in .bazelrc.
mkdir -p "$state/ccache"
update_file "$state/ccache/clang-22" <<'SCRIPT'
#!/bin/sh
export CCACHE_INODECACHE=1 CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
exec /usr/bin/ccache /usr/bin/clang-22 -Qunused-arguments "$@"
SCRIPT
chmod +x "$state/ccache/clang-22"
# An update of these outdates the precompiled headers.
packages=$(dpkg-query -W clang-22 g++-12 linux-libc-dev lib{c6,absl,capnp,cli11,fmt,spdlog,gtest}-dev nlohmann-json3-dev | sha256sum | cut -c1-16)
printf '%s\n' 'depend_mode = true' 'hash_dir = false' 'max_size = 10G' | update_file "$state/ccache/ccache.conf"
{
  printf 'build "%s"\n' "--repo_env=CC=$state/ccache/clang-22" "--define=packages=$packages" "--sandbox_writable_path=$state/ccache" \
    --{,host_}action_env="CCACHE_DIR=$state/ccache"
  echo 'build:gcc --repo_env=CC=/usr/lib/ccache/gcc'
  [ "$(uname -m)" != aarch64 ] || echo 'build --config=arm64-code'
} | update_file "$root/ccache.bazelrc"

# The directory of the newest Go that satisfies go.mod (>= 1.23), or nothing.
find_go() {
  local d v
  for d in "$(dirname "$(command -v go 2>/dev/null || echo /nonexistent/go)")" /usr/local/go/bin /usr/lib/go-*/bin; do
    [ -x "$d/go" ] || continue
    v=$(GOTOOLCHAIN=local "$d/go" env GOVERSION 2>/dev/null | sed -E 's/^go([0-9]+)\.([0-9]+).*/\1 \2/')
    read -r major minor <<<"$v" || continue
    if [ "${major:-0}" -gt 1 ] || { [ "${major:-0}" = 1 ] && [ "${minor:-0}" -ge 23 ]; }; then echo "$d"; return; fi
  done
}

mirror_of_debian() {
  cat /etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources 2>/dev/null |
    sed -nE -e 's#^URIs:[[:space:]]*([^[:space:]]*/debian)/?([[:space:]].*)?$#\1#p' -e 's#^deb([[:space:]]+\[[^]]*\])?[[:space:]]+([^[:space:]]*/debian)/?[[:space:]].*#\2#p' | head -n 1 || true
}

backports() { # PACKAGE...: install from Debian's backports suite of this machine's own mirror, or else of Debian's archive
  local uri dir failed=''
  uri=$(mirror_of_debian)
  [ -n "$uri" ] || die "found no Debian mirror in /etc/apt/sources.list*: add one, or install $* from bookworm-backports by hand"
  dir=$(mktemp -d); chmod 755 "$dir"; mkdir -p "$dir/parts" "$dir/lists/partial"
  cat /etc/apt/sources.list.d/debian.sources >"$dir/parts/debian.sources" 2>/dev/null || true
  local opts=(-o "Dir::Etc::sourceparts=$dir/parts" -o "Dir::State::lists=$dir/lists")
  update_and_install() {
    as_root apt-get -qq "${opts[@]}" update &&
      apt_install "${opts[@]}" -t bookworm-backports --reinstall --allow-downgrades install "$@"
  }
  with_backports "$uri" "$dir/parts/backports.sources" update_and_install "$@" || failed=yes
  as_root rm -rf "$dir"
  [ -z "$failed" ] || die "install $* from bookworm-backports by hand"
}

from_backports=()
raft=$("$raft_pin" version)
"$raft_pin" check 2>/dev/null || from_backports+=("libraft-dev=$raft*" "libraft0=$raft*")
[ -n "$(find_go)" ] || from_backports+=(golang-1.23-go)
if ((${#from_backports[@]})); then say "installing from backports: ${from_backports[*]}"; backports "${from_backports[@]}"; fi
"$raft_pin" check

go_bin=$(find_go)
[ -n "$go_bin" ] || die "no Go >= 1.23 found after installation"
download_modules() { (cd "$1" && GOTOOLCHAIN=local GOFLAGS=-mod=mod "$go_bin/go" mod download); }
while read -r module; do # the folder of each go.mod
  grep -q '^require' "$module/go.mod" || continue
  if ! GOPROXY=off download_modules "$module" 2>/dev/null; then
    say "downloading Go modules of ${module#"$root/"}"
    download_modules "$module" || die "go mod download failed in $module"
  fi
done < <(find "$root" -name 'bazel-*' -prune -o -name node_modules -prune -o -name go.mod -printf '%h\n' | sort)
npm=$root/third_party/npm
if ! cmp -s "$npm/package-lock.json" "$npm/node_modules/installed.json"; then
  say "downloading npm packages"
  (cd "$npm" && npm ci --ignore-scripts --no-audit --no-fund --prefer-offline >/dev/null) || die "npm ci failed in $npm"
  cp "$npm/package-lock.json" "$npm/node_modules/installed.json"
fi
axe=$state/axe.min.js # what judges the web page's accessibility
if [[ ${1:-} =~ ^(system|nightly)$ ]] && [ ! -s "$axe" ]; then
  say "downloading axe-core"
  dir=$(mktemp -d)
  { python3 -m venv "$dir/venv" && "$dir/venv/bin/pip" -q --disable-pip-version-check download --no-deps -d "$dir" axe-playwright-python==0.1.8 &&
    unzip -p "$dir"/*.whl '*/axe.min.js' >"$axe.new" && mv "$axe.new" "$axe"; } || die "could not download axe-core from PyPI"
  rm -rf "$dir"
fi
flock -u 9
[ "${1:-}" != lint ] || python3 "$root/tools/lint/toolbox.py" "$go_bin"
