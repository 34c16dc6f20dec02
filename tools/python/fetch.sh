#!/bin/bash
# fetch.sh VERSION: installs that version of Python from conda-forge, with the packages that the tests
# of python/ need, and prints the path of the interpreter. Quick when it exists already.
set -euo pipefail

die() {
  echo "test-python: $*" >&2
  exit 1
}

[[ ${1:-} =~ ^3\.[0-9]+$ ]] || die "give a version of Python, such as 3.15"
# From PyPI, which has them for a new Python sooner than conda-forge does.
packages=('cloudpickle==3.1.*' 'hypothesis==6.*' 'joblib==1.5.*' 'scikit-learn==1.*')
prefix=${XDG_CACHE_HOME:-$HOME/.cache}/xce/python-$1-$(sha256sum <<<"${packages[*]}" | cut -c1-12)
if [ ! -e "$prefix.done" ]; then
  command -v micromamba >/dev/null || die "micromamba is not on PATH; see https://mamba.readthedocs.io"
  echo "test-python: installing Python $1 and ${packages[*]} into $prefix" >&2
  rm -rf "$prefix"
  micromamba create --quiet --yes --override-channels --channel conda-forge --prefix "$prefix" "python=$1" pip >&2
  "$prefix/bin/python" -m pip install --quiet --root-user-action=ignore --only-binary=:all: "${packages[@]}" >&2
  touch "$prefix.done"
fi
echo "$prefix/bin/python"
