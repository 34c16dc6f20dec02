# shellcheck shell=bash
# shellcheck disable=SC2154  # tools/setup.sh sets root, cache and system
# The set-up from the packages of Debian 12 and 13. It changes no apt configuration: backports are
# read through a private source list.

# shellcheck source=../backports.sh
. "$root/tools/backports.sh"
unset XCE_TOOLCHAIN # of an earlier set-up from conda-forge
raft_pin=$root/third_party/raft/pin.sh

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }

is_installed() { [ "$(dpkg-query -W -f='${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }

apt_install() {
  as_root env DEBIAN_FRONTEND=noninteractive apt-get -y -qq --no-install-recommends "$@" >/dev/null
}

wanted_packages() { # PURPOSE
  local last='$'
  [ "$1" != run ] || last='/^# For tests/'
  sed -nE "1,$last { s/ +# ${system/debian-/Debian }\$//; /#/!p }" "$root/tools/packages.txt"
  case $1 in
    system) echo spin ;;
    nightly) echo default-jre-headless maven python3-torch ;;
    host) echo qemu-system-x86 qemu-utils e2fsprogs ;;
    image) echo umoci ;;
    kubernetes) echo qemu-system-x86 qemu-utils e2fsprogs nftables umoci ;;
    arm64) [ "$(uname -m)" = aarch64 ] || echo g++-aarch64-linux-gnu ;;
    slurm-suite) echo expect ;;
    fuzz) echo clang-14 libfuzzer-14-dev libclang-rt-14-dev ;;
  esac
  if [ "$1" = lint ] || [[ $system = debian-12 && -n ${XCE_INSTALL_LINTERS:-} ]]; then
    echo clang-format-14 clang-tidy-22 libclang-rt-22-dev python3-venv shellcheck shfmt zstd
  fi
  command -v npm >/dev/null || echo npm
  # For the test of the deployment page. The package conflicts with systemd, which has the program.
  [ "$1" = run ] || command -v systemd-sysusers >/dev/null || echo systemd-standalone-sysusers
}

mirror_of_debian() {
  cat /etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources 2>/dev/null |
    sed -nE -e 's#^URIs:[[:space:]]*([^[:space:]]*/debian)/?([[:space:]].*)?$#\1#p' \
      -e 's#^deb([[:space:]]+\[[^]]*\])?[[:space:]]+([^[:space:]]*/debian)/?[[:space:]].*#\2#p' |
    head -n 1 || true
}

backports() { # PACKAGE...: installs from this machine's own mirror, or else from Debian's archive
  local dir failed=''
  dir=$(mktemp -d)
  chmod 755 "$dir"
  mkdir -p "$dir/parts" "$dir/lists/partial"
  cat /etc/apt/sources.list.d/debian.sources >"$dir/parts/debian.sources" 2>/dev/null || true
  local options=(-o "Dir::Etc::sourceparts=$dir/parts" -o "Dir::State::lists=$dir/lists")
  # shellcheck disable=SC2317  # with_backports calls it
  update_and_install() {
    as_root apt-get -qq "${options[@]}" update &&
      apt_install "${options[@]}" -t bookworm-backports --reinstall --allow-downgrades install "$@"
  }
  with_backports "$(mirror_of_debian)" "$dir/parts/backports.sources" update_and_install "$@" || failed=yes
  as_root rm -rf "$dir"
  [ -z "$failed" ] || die "install $* from bookworm-backports by hand"
}

# Sets $missing and $needs_backport.
check_system() { # PURPOSE
  local package
  if [[ $system != debian-12 && $1 =~ ^(lint|fuzz|arm64|image|host|kubernetes)$ ]]; then
    refuse "'$1' needs Debian 12, because it uses that release's tools or runs in a root of it."
  fi
  missing=() needs_backport=''
  for package in $(wanted_packages "$1"); do is_installed "$package" || missing+=("$package"); done
  [ "$system" != debian-12 ] || "$raft_pin" check 2>/dev/null || needs_backport=yes
  [ -n "${missing[*]}$needs_backport" ] || return 0
  [ "$(id -u)" = 0 ] || command -v sudo >/dev/null ||
    refuse "installing Debian packages needs root or sudo. Without them, set XCE_SYSTEM=conda."
  [ -z "$needs_backport" ] || [ -n "$(mirror_of_debian)" ] ||
    refuse "libraft comes from bookworm-backports, but /etc/apt/sources.list* names no Debian mirror."
}

install_toolchain() {
  local raft
  if ((${#missing[@]})); then
    say "installing ${#missing[@]} Debian packages with apt-get, as root: ${missing[*]}"
    say "without root, set XCE_SYSTEM=conda instead"
    as_root apt-get -qq update || die "apt-get update failed: check the network and the apt sources"
    apt_install install "${missing[@]}" ||
      die "apt-get could not install them: run 'apt-get install ${missing[*]}' and read its message"
  fi
  if [ -n "$needs_backport" ]; then
    raft=$("$raft_pin" version)
    say "installing libraft $raft from bookworm-backports"
    backports "libraft-dev=$raft*" "libraft0=$raft*"
  fi
  "$raft_pin" check
  write_clang "$cache/ccache/clang-22" /usr/bin/ccache /usr/bin/clang-22
}

print_variables() { echo 'unset XCE_TOOLCHAIN'; }

print_bazel_options() {
  local packages
  # An update of these outdates the precompiled headers.
  packages=$(dpkg-query -W clang-22 'g++-[0-9][0-9]' linux-libc-dev nlohmann-json3-dev \
    lib{c6,absl,capnp,cli11,fmt,spdlog,gtest}-dev | sha256sum | cut -c1-16)
  printf 'build "%s"\n' "--repo_env=CC=$cache/ccache/clang-22" "--define=packages=$packages"
  echo 'build:gcc --repo_env=CC=/usr/lib/ccache/gcc'
  [ "$(uname -m)" != aarch64 ] || echo 'build --config=arm64-code'
}
