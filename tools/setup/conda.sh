# shellcheck shell=bash
# shellcheck disable=SC2154  # tools/setup.sh sets root, cache, choice and system_name
# The set-up from conda-forge, for any x86-64 Linux. It needs no root, and writes only to caches.

check_system() { # PURPOSE
  local glibc program
  [[ $1 =~ ^(run|test)$ ]] ||
    refuse "this command needs Debian's packages. With conda-forge's, XCE builds, runs, and runs its default tests."
  [ "$(uname -sm)" = 'Linux x86_64' ] ||
    refuse "on $(uname -sm), XCE needs Debian 12 or 13. Other systems must be x86-64 Linux."
  glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null) || refuse "XCE needs glibc, which $system_name lacks."
  is_at_least "${glibc#glibc }" 2.28 || refuse "XCE needs glibc 2.28 or later, and $system_name has $glibc."
  [[ $cache =~ ^[[:alnum:]/._@+-]+$ ]] ||
    refuse "conda-forge's programs cannot run from '$cache'. Set XDG_CACHE_HOME to a path without special characters."
  for program in awk find flock; do
    command -v "$program" >/dev/null || refuse "XCE needs the system's '$program', which is not on PATH."
  done
  local cause="on $system_name"
  [ "$choice" != conda ] || cause="with XCE_SYSTEM=conda"
  command -v micromamba >/dev/null || "$root/tools/portable/toolchain.sh" --exists ||
    refuse "$cause, XCE takes its compilers and libraries from conda-forge, and needs micromamba for that.
It is a single file, and needs no root. Put it on PATH, as described at
https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html"
}

install_toolchain() {
  toolchain=$("$root/tools/portable/toolchain.sh" --development)
}

print_variables() {
  printf 'export XCE_TOOLCHAIN=%q\n' "$toolchain"
  printf 'xce_prepend_to_path %q\n' "$toolchain/programs/bin" "$toolchain/bin"
}

print_bazel_options() {
  local path=$toolchain/bin:$toolchain/programs/bin:/usr/bin:/bin:/usr/sbin:/sbin
  echo 'common --config=bazel8'
  printf 'build %s\n' "--repo_env=CC=$toolchain/bin/clang" "--define=toolchain=$toolchain" \
    --{action,host_action,test}_env="PATH=$path" --{action,host_action,test}_env="XCE_TOOLCHAIN=$toolchain"
  echo 'test --test_tag_filters=-system,-nightly,-platform,-needs-debian'
  echo "build:gcc --repo_env=CC=$toolchain/bin/gcc --config=portable"
}
