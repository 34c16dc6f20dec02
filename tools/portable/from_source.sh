# shellcheck shell=bash
# shellcheck disable=SC2154  # toolchain.sh sets here and top
# The steps of toolchain.sh that compile what conda-forge lacks. Each runs in a scratch folder.

unpack_source() { # NAME: unpacks that entry of sources.txt here, and keeps its license
  local sha256 path
  read -r sha256 path < <(grep " ./$1/" "$here/sources.txt")
  download source "$sha256" http://{deb,archive}.debian.org/debian/pool/main/"$path"
  tar --extract --file source --strip-components=1 --no-same-owner
  mkdir -p "$top/sources/$1"
  find . -maxdepth 1 \( -name 'LICENSE*' -o -name Copyright \) -exec cp {} "$top/sources/$1" \;
  path=${path%.orig.*}
  echo "${path##*_}" >"$top/sources/$1/version"
}

static_library() { # ARCHIVE COMPILER OPTIONS SOURCE...
  # shellcheck disable=SC2086  # several options
  printf '%s\n' "${@:4}" | xargs -P "$(nproc)" -n 1 "$top/bin/$2" -O2 -fPIC -w $3 -c
  rm -f "$1"
  "$conda/bin/$triple-ar" rcsD "$1" ./*.o
  rm ./*.o
}

# xce_shepherd and libxce.so need archives, and conda-forge has only shared libraries.
install_capnproto() {
  unpack_source capnproto
  static_library "$top/lib/libkj.a" g++ "-std=c++17 -Isrc" \
    src/kj/{arena,array,common,debug,encoding,exception,hash,io,list,memory,mutex,refcount}.c++ \
    src/kj/{source-location,string,string-tree,table,time,units}.c++
  static_library "$top/lib/libcapnp.a" g++ "-std=c++17 -Isrc" \
    src/capnp/{any,arena,blob,c++.capnp,dynamic,layout,list,message,schema,schema.capnp}.c++ \
    src/capnp/{serialize,serialize-packed,stream.capnp,stringify}.c++
}

install_tomlplusplus() {
  static_library "$top/lib/libtomlplusplus.a" g++ "-std=c++17 -DTOML_HEADER_ONLY=0" \
    "$here/../../third_party/tomlplusplus/implementation.cc"
}

# With the options of Debian's build. third_party/raft/pin.sh checks the header.
install_raft() {
  unpack_source raft
  mkdir -p "$top/raft"
  sed 's/@enable_v0@//' include/raft.h.in | tee include/raft.h >"$top/raft/raft.h"
  static_library "$top/raft/libraft.a" gcc "-std=c11 -fvisibility=hidden -fstack-protector-strong -fexceptions
    -D_GNU_SOURCE -DV0_ENABLED -DLZ4_AVAILABLE -DHAVE_LINUX_AIO_ABI_H -DHAVE_LINUX_IO_URING_H" src/*.c
}

# The library has empty functions, and is only linked against. At run time, the system provides it.
install_pam() {
  unpack_source pam
  cp -r libpam/include/security "$top/include"
  sed -nE 's/^ +(pam_[a-z_]+);$/void \1(void) {}/p' libpam/libpam.map >empty.c
  "$conda/bin/$triple-gcc" -shared -fPIC -nostdlib -Wl,-soname,libpam.so.0,--version-script,libpam/libpam.map \
    -o "$top/lib/libpam.so" empty.c
}

# Only its headers, as its configure script writes them.
install_pmix() {
  local major minor release
  unpack_source pmix
  IFS=. read -r major minor release <"$top/sources/pmix/version"
  cp include/pmix{,_deprecated,_server}.h "$top/include"
  sed 's/^#undef PMIX_HAVE_VISIBILITY/#define PMIX_HAVE_VISIBILITY 1/' include/pmix_common.h.in >"$top/include/pmix_common.h"
  sed -e "s/@pmixmajor@/${major}L/; s/@pmixminor@/${minor}L/; s/@pmixrelease@/${release}L/" \
    -e "s/@pmixnumeric@/$(printf 0x%04x%02x%02x "$major" "$minor" "$release")/" \
    include/pmix_version.h.in >"$top/include/pmix_version.h"
}
