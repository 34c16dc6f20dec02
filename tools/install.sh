#!/bin/bash
# Installs what has been built: daemons, tools, libxce with headers and xce.pc. "tools/install.sh --help" tells more.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck disable=SC1091  # on some systems, only the set-up has a recent Python
[ ! -e .setup/variables.sh ] || . .setup/variables.sh

usage() {
  cat <<'TEXT'
usage: tools/install.sh [--lib-only | --slurm | --slurm-compat] [--destdir DIR] [--built DIR] PREFIX

  PREFIX         an absolute path, e.g. /usr/local: bin/, sbin/, libexec/xce/, lib/, include/xce/, share/doc/xce/ with
                 examples of settings, manual pages, completions, and the units of systemd in lib/systemd/system/
  --lib-only     libxce, its headers and xce.pc, but no daemons nor tools
  --slurm        only the commands of Slurm's names (sbatch, squeue...), in PREFIX/lib/xce/slurm: a folder of their own, so
                 that they never hide a real Slurm; who wants them puts it first on PATH
  --slurm-compat only links to those commands in PREFIX/bin, and their manual pages; refused where Slurm's own are
  --destdir DIR  put the whole tree under DIR, to make a package of it
  --built DIR    where the built programs are (default bazel-bin; run ./dev build --config=release first)
TEXT
}
fail() { printf 'install.sh: %s\n' "$*" >&2; exit 2; }

built=bazel-bin destdir='' part=all prefix=''
while [ $# -gt 0 ]; do
  case $1 in
    --lib-only) part=lib ;;
    --slurm) part=slurm ;;
    --slurm-compat) part=slurm-compat ;;
    --destdir) destdir=${2:?--destdir needs a directory}; shift ;;
    --built) built=${2:?--built needs a directory}; shift ;;
    -h | --help) usage; exit 0 ;;
    -*) usage >&2; fail "there is no option '$1'" ;;
    *) [ -z "$prefix" ] || fail "only one PREFIX"; prefix=$1 ;;
  esac
  shift
done
case $prefix in /*) ;; *) usage >&2; fail "PREFIX must be an absolute path" ;; esac
root=$destdir${prefix%/} version=$(cat VERSION)

scratch=$(mktemp)
trap 'rm -f "$scratch"' EXIT

put() { # MODE FILE PLACE: refuses what has not been built
  [ -f "$2" ] || fail "$2 is not there: run ./dev build --config=release first"
  install -D -m "$1" "$2" "$root/$3"
}

slurm_commands() { ${XCE_EMULATOR:+"$XCE_EMULATOR"} "$built/slurm/xce-slurm" --list; }

from_help() { # PLACE KIND ARGUMENT...: a manual page or completions
  [ "${XCE_INSTALL_MANUALS:-}" != no ] || return 0 # the test site: they take most of the time
  packaging/from_help.py "${@:2}" > "$scratch"
  put 644 "$scratch" "share/$1"
}

if [ $part = slurm ]; then
  folder=lib/xce/slurm
  put 755 "$built/slurm/xce-slurm" $folder/xce-slurm
  for name in $(slurm_commands); do
    ln -sfn xce-slurm "$root/$folder/$name"
    from_help "../$folder/man/man1/$name.1" man "$root/$folder/$name" 1 "$version" # man looks there by PATH
  done
  ln -sfn xce-slurm "$root/$folder/enroot" # not linked by --slurm-compat: a real one may be installed
  printf 'install.sh: put %s/%s first on PATH to use them\n' "${prefix%/}" $folder >&2
  exit
fi

if [ $part = slurm-compat ]; then
  install -d "$root/bin"
  names=$(slurm_commands)
  for name in $names; do
    [ ! -e "$root/bin/$name" ] || [ "$(readlink "$root/bin/$name")" = ../lib/xce/slurm/xce-slurm ] ||
      fail "$root/bin/$name exists: remove Slurm's own commands first"
  done
  for name in $names; do
    ln -sfn "$(realpath "$built/slurm/xce-slurm")" "$root/bin/$name" # the final target may be in another package
    from_help "man/man1/$name.1" man "$root/bin/$name" 1 "$version"
    ln -sfn ../lib/xce/slurm/xce-slurm "$root/bin/$name"
  done
  exit
fi

put 755 "$built/libxce/abi/libxce.so.0" "lib/libxce.so.$version"
ln -sfn "libxce.so.$version" "$root/lib/libxce.so.0"
ln -sfn libxce.so.0 "$root/lib/libxce.so"
for header in libxce/include/xce/*.h; do put 644 "$header" "include/xce/${header##*/}"; done
install -d "$root/lib/pkgconfig"
# A tree may be moved, as the tarball is. /usr is not, and pkg-config omits its paths only if they are plain.
if [ "${prefix%/}" = /usr ]; then pc_root=\${prefix}; else pc_root=\${pcfiledir}/../..; fi
sed -e "s|@PREFIX@|${prefix%/}|" -e "s|@ROOT@|$pc_root|" -e "s|@VERSION@|$version|" libxce/abi/xce.pc.in > "$root/lib/pkgconfig/xce.pc"
chmod 644 "$root/lib/pkgconfig/xce.pc"

if [ $part = all ]; then
  for daemon in controller/xce_controller scheduler/xce_scheduler worker/xcecd apiserver/xce_apiserver; do
    put 755 "$built/$daemon" "sbin/${daemon##*/}"
    from_help "man/man8/${daemon##*/}.8" man "$built/$daemon" 8 "$version"
  done
  for part_of_worker in files/xce_files shepherd/xce_shepherd shepherd/xce_pam_session step/xce_step; do
    put 755 "$built/worker/$part_of_worker" "libexec/xce/${part_of_worker##*/}"
  done
  put 755 "$built/apiserver/xce_tunnel/xce_tunnel" libexec/xce/xce_tunnel
  put 644 "$built/worker/ssh/pam_xce.so" libexec/xce/pam_xce.so
  for policy in packaging/selinux/*; do put 644 "$policy" "share/xce/selinux/${policy##*/}"; done
  put 755 worker/health/xce_gpu_health libexec/xce/xce_gpu_health
  put 644 "$built/worker/step/xce_pmix.so" libexec/xce/xce_pmix.so
  for provider in ec2 ipmi kubernetes scripts slurm; do
    put 755 "$built/scheduler/providers/$provider" "libexec/xce/providers/$provider"
  done
  for tool in cli/xce cli/xce_test; do
    put 755 "$built/$tool" "bin/${tool##*/}"
    from_help "man/man1/${tool##*/}.1" man "$built/$tool" 1 "$version"
  done
  from_help bash-completion/completions/xce bash "$built/cli/xce"
  from_help zsh/vendor-completions/_xce zsh "$built/cli/xce"
  from_help fish/vendor_completions.d/xce.fish fish "$built/cli/xce"
  for unit in packaging/systemd/*.{service,timer}; do
    sed "s|@PREFIX@|${prefix%/}|" "$unit" > "$scratch"
    put 644 "$scratch" "lib/systemd/system/${unit##*/}"
  done
  put 644 packaging/systemd/logind.conf lib/systemd/logind.conf.d/xce-worker.conf
  put 644 packaging/systemd/xce.sysusers lib/sysusers.d/xce.conf
  put 644 "$built/packaging/licenses/third-party-licenses.txt" share/doc/xce/third-party-licenses.txt
  for example in packaging/etc/*; do put 644 "$example" "share/doc/xce/etc/${example##*/}"; done
  for page in *.md docs/*.md docs/*/*.md docs/*/*/*.md docs/images/*; do
    [ ! -f "$page" ] || put 644 "$page" "share/doc/xce/$page"
  done
  for example in examples/* examples/slurm/* examples/training/* libxce/examples/*.c libxce/examples/*_wait.cc; do
    [ ! -f "$example" ] || put 644 "$example" "share/doc/xce/examples/${example##*examples/}"
  done
  [ ! -f examples/providers/local ] || put 755 examples/providers/local share/doc/xce/examples/providers/local
fi
[ $part != all ] || tools/warn_of_development_build.sh "$built"
printf 'install.sh: installed under %s\n' "$root" >&2
if [ -z "$destdir" ]; then printf 'install.sh: run ldconfig if %s/lib is a folder of the system\n' "${prefix%/}" >&2; fi
