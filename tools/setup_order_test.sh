#!/bin/bash
# What setup.sh chooses or refuses on each system, and what it does after the loss of Go's modules.
# All programs that would install something are stand-ins.
# shellcheck disable=SC2016
set -euo pipefail
fail() {
  echo "$*" >&2
  exit 1
}
tree=$TEST_TMPDIR/tree
mkdir -p "$tree"/{tools/portable,third_party/raft,third_party/npm,first,second} "$TEST_TMPDIR"/{bin,home}
cp -rL tools/{backports.sh,bazel,packages.txt,setup} "$tree/tools"
sed "s|/etc/os-release|$TEST_TMPDIR/release|" tools/setup.sh >"$tree/tools/setup.sh"
cd "$TEST_TMPDIR"
for program in awk bash cat chmod cp cut dirname echo env find flock grep head mkdir rm rmdir sed sha256sum sort touch; do
  ln -s "$(type -P $program)" bin
done
export HOME=$PWD/home PATH=$PWD/bin
unset XCE_SYSTEM XCE_TOOLCHAIN XDG_CACHE_HOME

stand_in() { printf '#!/bin/bash\n%s\n' "$2" >"$1" && chmod +x "$1"; }
stand_in "$tree/third_party/raft/pin.sh" true
stand_in "$tree/tools/portable/toolchain.sh" '[ "$1" = --development ] && touch ~/conda && echo ~/toolchain'
stand_in bin/id 'echo 1000'
stand_in bin/uname '[ "$1" = -m ] || printf "Linux "; echo "${MACHINE:-x86_64}"'
stand_in bin/getconf 'echo "glibc ${GLIBC:-2.28}"'
stand_in bin/npm 'mkdir -p node_modules'
stand_in bin/apt-get 'echo "$*" >>~/apt'
stand_in bin/dpkg-query true # nothing is installed
stand_in bin/go '[ "$1" != env ] || exec echo "${GO:-go1.99.0}"
  [ "${GOPROXY:-}" = off ] || mkdir -p "$GOMODCACHE/${PWD##*/}"
  [ -d "$GOMODCACHE/${PWD##*/}" ]'
stand_in bin/curl 'echo "$*" >>~/curl; while [ "$1" != --output ]; do shift; done; echo forged >"$2"'
echo require >"$tree/first/go.mod"
cp "$tree/first/go.mod" "$tree/second"
touch "$tree/third_party/npm/package-lock.json"

start_on() { # ID VERSION
  printf 'ID=%s\nVERSION_ID="%s"\n' "$1" "$2" >release
  rm -rf home "$tree/.setup"
  mkdir home
}

set_up() { bash "$tree/tools/setup.sh" "$@"; }

expect_refusal() { # TEXT PURPOSE
  ! set_up "$2" 2>said || fail "the set-up of '$2' accepts $(<release)"
  grep -qF "$1" said || fail "the refusal lacks '$1': $(<said)"
  [[ -z $(find home -mindepth 1) && ! -e $tree/.setup ]] || fail "something was changed before: $(<said)"
}

for system in 'ubuntu 24.04' 'rocky 8.10' 'debian 11' 'debian 120'; do
  # shellcheck disable=SC2086
  start_on $system
  expect_refusal 'needs micromamba' run
done
stand_in bin/micromamba true
GLIBC=2.17 expect_refusal 'glibc 2.28 or later' run
MACHINE=aarch64 expect_refusal 'must be x86-64' run
XDG_CACHE_HOME="$HOME/a b" expect_refusal XDG_CACHE_HOME run
XCE_SYSTEM=debian expect_refusal 'needs Debian 12 or 13' run
XCE_SYSTEM=gentoo expect_refusal 'must be debian or conda' run
expect_refusal "needs Debian's packages" system
set_up
[[ -e home/conda && ! -e home/apt ]] || fail "another system does not get conda-forge's toolchain"
mkdir -p home/toolchain/bazel/bin
stand_in home/toolchain/bazel/bin/bazel-real 'echo chosen'
stand_in bin/bazel 'echo "of the user"'
[ "$(. "$tree/.setup/variables.sh" && bazel)" = chosen ] || fail "the user's Bazel is used"

start_on debian 13
expect_refusal 'needs root or sudo' run
XCE_SYSTEM=conda set_up
set_up
[[ -e home/conda && ! -e home/apt ]] || fail "XCE_SYSTEM=conda is not remembered"

stand_in bin/sudo '"$@"'
start_on debian 13
expect_refusal 'needs Debian 12' lint
set_up
grep -q 'libraft-dev.*libpython3.13' home/apt || fail "Debian 13 lacks its own packages: $(<home/apt)"
! grep -q 'libpython3.11' home/apt || fail "Debian 13 gets a package of Debian 12"

start_on debian 12
for run in first second; do
  set_up run
  grep -q clang-22 home/apt || fail "the $run run installs no package"
  rmdir home/.cache/xce/go/modules/{first,second} || fail "the $run run skips a Go module"
done
! grep -qE 'libraft|chromium' home/apt || fail "running XCE on Debian 12 installs too much: $(<home/apt)"

! GO=go1.23.5 GOPROXY=https://proxy.example,direct set_up run 2>said || fail "an old or forged Go is accepted"
grep -q 'pinned checksum' said || fail "the refusal of a forged Go says: $(<said)"
grep -q https://proxy.example/ home/curl || fail "GOPROXY is ignored"
