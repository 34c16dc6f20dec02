#!/bin/bash
# Sets up the toolchain for glibc 2.28, and prints its directory. Quick when it exists already.
#
#   toolchain.sh                 for the portable packages
#   toolchain.sh --development   for all of ./dev, on a system without Debian's packages
#   toolchain.sh --exists        tells by its exit code whether the latter is complete
#
#   conda/ headers/ shell/ programs/ bazel/   the environments of packages.txt
#   include/ lib/ raft/ sources/              what those lack (from_source.sh), and its licenses
#   static/                                   libstdc++.a alone, for libxce.so
#   bin/                                      the compilers, which use all of the above
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=../setup/common.sh
. "$here/../setup/common.sh"
# shellcheck source=from_source.sh
. "$here/from_source.sh"

triple=x86_64-conda-linux-gnu
# Bazel does not track system headers, so other versions need another directory.
inputs=("$here"/{packages.lock,sources.txt,string_h.py,malloc.h.in,../../third_party/tomlplusplus/implementation.cc})
top=$(realpath -m "$cache/portable-$(cat "${inputs[@]}" | sha256sum | cut -c1-12)")
conda=$top/conda

create_environment() { # NAME
  local channel=${CONDA_CHANNEL_ALIAS:-https://conda.anaconda.org}/conda-forge
  command -v micromamba >/dev/null || die "micromamba is not on PATH; see https://mamba.readthedocs.io"
  { echo @EXPLICIT && sed -n "s|^$1 |$channel/|p" "$here/packages.lock"; } >explicit.txt
  rm -rf "${top:?}/$1"
  micromamba create --quiet --yes --prefix "$top/$1" --file explicit.txt ||
    die "micromamba could not install the environment '$1' from $channel"
}

install_conda() {
  local name unpacked
  create_environment conda
  mkdir "$conda/licenses"
  jq -r '"\(.name) \(.extracted_package_dir)"' "$conda"/conda-meta/*.json | while read -r name unpacked; do
    [ ! -d "$unpacked/info/licenses" ] || cp -rL "$unpacked/info/licenses" "$conda/licenses/$name"
  done
}

install_shell() { create_environment shell; }
install_programs() { create_environment programs; }
install_bazel() { create_environment bazel; }

install_headers() {
  local kernel=$top/headers/$triple/sysroot/usr/include
  create_environment headers
  mkdir -p "$top"/{include/bits,lib,static}
  # Kernel headers do not depend on glibc. XCE checks for newer system calls at run time.
  cp -rL "$kernel"/{linux,asm,asm-generic} "$top/headers/include/munge.h" "$top/include"
  sed -nE 's/^#define __NR_(\w+) .*/#define SYS_\1 __NR_\1/p' "$kernel/asm/unistd_64.h" >"$top/include/bits/syscall.h"
  python3 -B "$here/string_h.py" >"$top/include/string.h"
  cp "$here/malloc.h.in" "$top/include/malloc.h"
  cp "$conda/$triple/sysroot/usr/include/iconv.h" "$top/include" # glibc's, not that of GNU libiconv
  ln -sf "$top/headers/lib/libpmix.so" "$top/lib"
  ln -sf "$("$conda/bin/$triple-g++" -print-file-name=libstdc++.a)" "$top/static"
}

# Warnings are errors only with the compilers and libraries that XCE is developed with.
# RPATH goes before LD_LIBRARY_PATH, in which a site's modules may have older libraries.
# A static program needs all of libpthread, because libstdc++ has only weak references to it.
compiler_options() {
  echo "-Wno-error -pthread -isystem '$top/include' -isystem '$conda/include' -L'$top/lib' -L'$conda/lib'" \
    "-Wl,-rpath,'$conda/lib',--disable-new-dtags,--allow-shlib-undefined" \
    "-Wl,--as-needed -ldl -lrt -lutil -Wl,--no-as-needed,--whole-archive -lpthread -Wl,--no-whole-archive"
}

write_wrapper() { # NAME PROGRAM OPTIONS: the options follow the caller's arguments
  printf '#!/bin/sh\nexec %s "$@" %s\n' "$2" "${3:-}" | update_file "$top/bin/$1"
  chmod +x "$top/bin/$1"
}

write_wrappers() {
  local name
  mkdir -p "$top/bin"
  for name in gcc g++; do
    write_wrapper "$name" "\${CCACHE_DIR:+ccache} '$conda/bin/$triple-$name'" "-fuse-ld=bfd $(compiler_options)"
  done
  ln -sf gcc "$top/bin/cc"
  ln -sf g++ "$top/bin/c++"
  write_clang "$top/bin/clang" "$top/programs/bin/"{ccache,clang-22} --no-default-config "--target=$triple" \
    "--sysroot=$conda/$triple/sysroot" "--gcc-install-dir=$(echo "$conda/lib/gcc/$triple"/*)" "$(compiler_options)"
  write_wrapper capnp "'$conda/bin/capnp'" "--import-path='$conda/include'"
  for name in capnpc-c++ capnpc-capnp; do write_wrapper "$name" "'$conda/bin/$name'"; done
  write_wrapper pkg-config "'$conda/bin/pkg-config.bin'" # its own wrapper would replace each prefix
}

step() { # FUNCTION HELPER...: runs it in a scratch folder, unless this text of them has been run
  local recipe
  recipe=$(declare -f "$1" "${@:2}")
  [ "$(cat "$top/$1.done" 2>/dev/null)" != "$recipe" ] || return 0
  say "portable toolchain: ${1/_/ }"
  rm -rf "$top/scratch"
  mkdir "$top/scratch"
  (
    cd "$top/scratch"
    "$1"
  )
  rm -rf "$top/scratch"
  echo "$recipe" >"$top/$1.done"
}

case ${1:-} in
  --exists) exec test -e "$top/install_bazel.done" ;;
  '' | --development) ;;
  *) die "usage: toolchain.sh [--development | --exists]" ;;
esac
[ "$(uname -m)" = x86_64 ] || die "the portable toolchain is only for x86-64"
exec 3>&1 1>&2
mkdir -p "$top"
if [ -n "${1:-}" ]; then
  step install_programs
  PATH=$top/programs/bin:$PATH
else
  step install_shell
fi
step install_conda
step install_headers
write_wrappers
for library in capnproto tomlplusplus raft; do step "install_$library" static_library compiler_options; done
step install_pam
step install_pmix
[ -z "${1:-}" ] || step install_bazel
echo "$top" >&3
