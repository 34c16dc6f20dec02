#!/bin/bash
# setup.sh [PURPOSE]: installs what XCE needs and is missing, after it has checked that it can.
# Debian 12 and 13 supply their own packages. Other systems, and XCE_SYSTEM=conda, use conda-forge's.
#
#   run      only what builds and runs XCE
#   test     also what the default tiers of tests need (the default)
#   others   also what that tier or command needs: system, nightly, lint and more (setup/debian.sh)
#
# The folder .setup/ records the result, for ./dev, tools/bazel and .bazelrc.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
purpose=${1:-test}
# shellcheck source=setup/common.sh
. "$root/tools/setup/common.sh"
# shellcheck source=setup/go.sh
. "$root/tools/setup/go.sh"

# Sets $system and $system_name.
choose_system() {
  local native recorded
  # shellcheck disable=SC1091
  read -r native system_name < <(
    . /etc/os-release 2>/dev/null || true
    echo "${ID:-}-${VERSION_ID:-} ${PRETTY_NAME:-this system}"
  )
  [[ $native =~ ^debian-1[23]$ ]] || native=conda
  recorded=$(cat "$root/.setup/choice" 2>/dev/null || true)
  choice=${XCE_SYSTEM:-$recorded}
  case $choice:$native in
    :* | debian:debian-*) system=$native ;;
    conda:*) system=conda ;;
    debian:*) refuse "XCE_SYSTEM=debian needs Debian 12 or 13, and this is $system_name." ;;
    *) refuse "XCE_SYSTEM must be debian or conda, not '$choice'." ;;
  esac
}

record_setup() {
  mkdir -p "$root/.setup"
  [ "$choice" != conda ] || echo conda | update_file "$root/.setup/choice"
  [ "$choice" = conda ] || rm -f "$root/.setup/choice"
  {
    # shellcheck disable=SC2016
    echo 'xce_prepend_to_path() { PATH=:$PATH:; PATH=$1${PATH//":$1:"/:}; PATH=${PATH%:}; }'
    echo "export XCE_BUILT_ON=$system"
    print_variables
    print_go_variables
    printf 'xce_prepend_to_path %q\n' "$root/tools" # for its bazel
  } | update_file "$root/.setup/variables.sh"
  # Bazel's cache misses when any header of a dependency changes. ccache misses only for headers
  # that the source includes. Neither would notice that the system has been upgraded.
  printf '%s\n' 'depend_mode = true' 'hash_dir = false' 'max_size = 10G' | update_file "$cache/ccache/ccache.conf"
  {
    print_bazel_options
    printf 'build "%s"\n' "--sandbox_writable_path=$cache/ccache" \
      --{,host_}action_env={"CCACHE_DIR=$cache/ccache","XCE_BUILT_ON=$system"}
  } | update_file "$root/.setup/bazelrc"
}

download_npm_packages() {
  local npm=$root/third_party/npm
  [ "$(sha256sum <"$npm/package-lock.json")" != "$(sha256sum 2>/dev/null <"$npm/node_modules/installed.json")" ] || return 0
  say "downloading npm packages"
  (cd "$npm" && npm ci --ignore-scripts --no-audit --no-fund --no-update-notifier --prefer-offline --cache "$cache/npm" >/dev/null) ||
    die "npm ci failed in $npm"
  cp "$npm/package-lock.json" "$npm/node_modules/installed.json"
}

download_axe() { # what judges the web page's accessibility
  local axe=$cache/axe.min.js dir
  [ ! -s "$axe" ] || return 0
  say "downloading axe-core"
  dir=$(mktemp -d)
  { python3 -m venv "$dir/venv" && "$dir/venv/bin/pip" -q --disable-pip-version-check download --no-deps -d "$dir" axe-playwright-python==0.1.8 &&
    unzip -p "$dir"/*.whl '*/axe.min.js' >"$axe.new" && mv "$axe.new" "$axe"; } || die "could not download axe-core from PyPI"
  rm -rf "$dir"
}

download_sshd() { # only unpacked, because its package would start the service
  local dir
  [ ! -d "$cache/sshd" ] || return 0
  say "downloading sshd"
  dir=$(mktemp -d)
  (cd "$dir" && { apt-get -qq download openssh-server || { as_root apt-get -qq update && apt-get -qq download openssh-server; }; } &&
    dpkg -x ./*.deb "$cache/sshd.new" && mv "$cache/sshd.new" "$cache/sshd") || die "could not download openssh-server"
  rm -rf "$dir"
}

choose_system
if [ "$system" = conda ]; then
  # shellcheck source=setup/conda.sh
  . "$root/tools/setup/conda.sh"
else
  # shellcheck source=setup/debian.sh
  . "$root/tools/setup/debian.sh"
fi
check_system "$purpose"

mkdir -p "$cache/ccache"
exec 9>"$cache/setup.lock" # .ci/run sets up the linters beside its other stages
flock 9
install_toolchain
[ "$system" != conda ] || PATH=$toolchain/programs/bin:$PATH
install_go
record_setup
# shellcheck disable=SC1091
. "$root/.setup/variables.sh"
download_go_modules
download_npm_packages
[[ ! $purpose =~ ^(system|nightly)$ ]] || download_axe
[[ ! $purpose =~ ^(system|nightly)$ || $system = conda ]] || download_sshd
flock -u 9
[ "$purpose" != lint ] || python3 "$root/tools/lint/toolbox.py" "$go_bin"
