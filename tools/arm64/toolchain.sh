#!/bin/bash
# Sets up the cross toolchain for arm64, and prints its directory. Quick when it exists already.
#
#   root/   Debian's arm64 libraries, extracted but not configured, with a database for dpkg-query
#   qemu/   QEMU's user-mode emulator. Installing it could register binfmt handlers for the machine
#   bin/    gcc and g++, which compile against root/; and "run", which runs an arm64 program
#   tools/  ldd, objdump and strip for arm64 files
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=../backports.sh
. "$here/../backports.sh"
exec 3>&1 1>&2

die() {
  echo "arm64 toolchain: $*"
  exit 1
}

triple=aarch64-linux-gnu
command -v $triple-g++ >/dev/null || die "$triple-g++ is missing; run tools/setup.sh arm64"
# The libraries of tools/packages.txt, but not the MPI clients that only tests compile.
mapfile -t libraries < <(grep -E '^(lib|nlohmann).*-dev$' "$here/../packages.txt" | grep -Ev 'mpi|pmi2')
libraries+=(libc6-dev libstdc++6 "libraft-dev=$("$here/../../third_party/raft/pin.sh" version)*")
# Bazel does not track system headers, so other libraries need another directory.
top=${XDG_CACHE_HOME:-$HOME/.cache}/xce/arm64-$(sha256sum <<<"${libraries[*]}" | cut -c1-12)
mkdir -p "$top"
top=$(realpath "$top")
root=$top/root

# apt_for ARCHITECTURE ARGUMENT...: apt-get for an empty system, after an update. Packages land in
# ./archives.
apt_for() {
  local mirror keys=/usr/share/keyrings/debian-archive-keyring.gpg
  mkdir -p {lists,archives}/partial parts
  touch status
  # shellcheck disable=SC2016  # apt expands these
  apt-get indextargets --format "deb [signed-by=$keys] "'$(REPO_URI) $(RELEASE) main' \
    'Identifier: Packages' 'Origin: Debian' | sed /bookworm-backports/d | sort -u >sources.list
  mirror=$(awk '$4 == "bookworm" { print $3; exit }' sources.list)
  [ -n "$mirror" ] || die "apt knows no mirror of Debian 12; run apt-get update"
  local apt=(apt-get -qq -y -o "Dir::Etc::sourcelist=$PWD/sources.list"
    -o "Dir::Etc::sourceparts=$PWD/parts" -o "Dir::State=$PWD" -o "Dir::State::status=$PWD/status"
    -o "Dir::Cache=$PWD" -o "APT::Architecture=$1" -o "APT::Architectures=$1"
    -o "APT::Sandbox::User=$(id -un)")
  # shellcheck disable=SC2317  # with_backports calls it
  update_and() { "${apt[@]}" update && "${apt[@]}" "$@"; }
  with_backports "$mirror" parts/backports.sources update_and "${@:2}"
}

# Records a package with the real paths of its files, which is how dpkg-shlibdeps looks them up.
extract() { # FILE
  local name file database=$root/var/lib/dpkg
  name=$(dpkg-deb -f "$1" Package)
  [ "$(dpkg-deb -f "$1" Multi-Arch)" != same ] || name+=:arm64
  dpkg-deb --vextract "$1" "$root" | sed -e "s|^\.|$root|" -e 's|/$||' >"$database/info/$name.list"
  rm -rf control
  dpkg-deb --control "$1" control
  for file in md5sums shlibs symbols; do
    [ ! -e control/$file ] || cp control/$file "$database/info/$name.$file"
  done
  printf '%s\nStatus: install ok installed\n\n' "$(cat control/control)" >>"$database/status"
}

install_root() {
  local file
  apt_for arm64 --download-only --no-install-recommends install "${libraries[@]}" "${libraries[-1]/-dev/0}"
  rm -rf "$root"
  mkdir -p "$root/var/lib/dpkg/info"
  echo 1 >"$root/var/lib/dpkg/info/format"
  for file in archives/*.deb; do extract "$file"; done
  find "$root" -type l -lname '/*' | while read -r file; do
    ln -sfn "$root$(readlink "$file")" "$file"
  done
}

# Debian 12's own QEMU 7.2 refuses PR_SET_CHILD_SUBREAPER, which the shepherd needs.
install_qemu() {
  local native
  native=$(dpkg --print-architecture)
  apt_for "$native" download qemu-user/bookworm-backports
  mkdir -p "$top/qemu"
  dpkg-deb --fsys-tarfile qemu-user_*.deb | tar -x -C "$top/qemu" --strip-components=3 ./usr/bin/qemu-aarch64
}

script() { # PATH COMMAND
  printf '#!/bin/sh\n%s\n' "$2" >"$top/$1"
  chmod +x "$top/$1"
}

install_wrappers() {
  local name directories=$root/lib/$triple:$root/usr/lib/$triple
  mkdir -p "$top"/{bin,tools}
  # -B and -L prefer the root's C library to the compiler's copy, which gets no security updates.
  for name in gcc g++; do
    script "bin/$name" "exec \${CCACHE_DIR:+ccache} $triple-$name --sysroot='$root' -B'$root/usr/lib/$triple' \\
  \"\$@\" -L'$root/usr/lib/$triple' -Wl,-rpath-link,'$directories'"
  done
  # QEMU's default CPU computes pointer signatures, which is slow.
  script bin/run "exec '$top/qemu/qemu-aarch64' -cpu neoverse-n1 -L '$root' \"\$@\""
  script tools/ldd "exec '$top/bin/run' '$root/lib/ld-linux-aarch64.so.1' --library-path '$directories' --list \"\$(realpath \"\$1\")\""
  for name in objdump strip; do script "tools/$name" "exec $triple-$name \"\$@\""; done
}

step() { # FUNCTION: runs it in an empty directory, unless its present text has been run before
  local recipe
  recipe=$(declare -f "$1")
  [ "$(cat "$top/$1.done" 2>/dev/null)" != "$recipe" ] || return 0
  echo "arm64 toolchain: ${1/_/ }"
  rm -rf "$top/scratch"
  mkdir "$top/scratch"
  cd "$top/scratch"
  "$1"
  cd "$top"
  rm -rf scratch
  echo "$recipe" >"$1.done"
}

step install_root
step install_qemu
step install_wrappers
echo "$top" >&3
