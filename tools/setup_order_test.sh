#!/bin/bash
# What setup.sh does on another system, and after the loss of Go's modules. All programs that would
# install something are stand-ins.
set -euo pipefail
fail() {
  echo "$*" >&2
  exit 1
}
tree=$TEST_TMPDIR/tree
mkdir -p "$tree"/{tools,third_party/raft,third_party/npm,first,second} "$TEST_TMPDIR/bin"
cp tools/{backports.sh,packages.txt} "$tree/tools"
sed "s|/etc/debian_version|$TEST_TMPDIR/version|" tools/setup.sh >"$tree/tools/setup.sh"
cd "$TEST_TMPDIR"
export HOME=$PWD PATH=$PWD/bin:$PATH
stand_in() { printf '#!/bin/bash\n%s\n' "$2" >"$1" && chmod +x "$1"; }
stand_in "$tree/third_party/raft/pin.sh" true
stand_in bin/npm 'mkdir -p node_modules'
stand_in bin/sudo '"$@"'
stand_in bin/apt-get 'touch ~/changed'
# shellcheck disable=SC2016
stand_in bin/go '[ "$1" != env ] || exec echo go1.99.0
  [ "${GOPROXY:-}" = off ] || mkdir -p ~/modules/"${PWD##*/}"
  [ -d ~/modules/"${PWD##*/}" ]'
echo require | tee "$tree/first/go.mod" "$tree/second/go.mod" >"$tree/third_party/npm/package-lock.json"

stand_in bin/dpkg-query true # nothing is installed
for version in trixie/sid 13.1 120.0; do
  echo "$version" >version
  ! bash "$tree/tools/setup.sh" run 2>said || fail "the set-up accepts $version"
  grep -q 'Debian 12' said || fail "the refusal of $version says: $(<said)"
  [ ! -e changed ] || fail "the set-up changes $version before it refuses"
done

echo 12.11 >version
for run in first second; do
  bash "$tree/tools/setup.sh" run
  [ -e changed ] || fail "the $run run installs no package"
  rmdir modules/first modules/second || fail "the $run run skips a Go module"
done
