#!/bin/bash
# Builds the manual as a site in ./site. Fails on a broken link, anchor or source path.
# usage: tools/docs/build.sh [--check | --words]
#   --check   only check the pages, and keep no site
#   --words   only count the written and the generated words; words.py --help defines them
set -euo pipefail
cd "$(dirname "$0")/../.."
[ "$*" != --words ] || exec tools/docs/words.py

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
export XCE_DOCS_PAGES=$scratch/pages
case "$*" in
  "") export XCE_DOCS_SITE=$PWD/site ;;
  --check) export XCE_DOCS_SITE=$scratch/site ;;
  *)
    echo "usage: $0 [--check | --words]" >&2
    exit 2
    ;;
esac

pins=tools/docs/requirements.txt
venv=${XDG_CACHE_HOME:-$HOME/.cache}/xce/docs-$(sha256sum <"$pins" | cut -c1-16)
mkdir -p "$venv"
(
  flock 9
  if [ ! -e "$venv/installed" ]; then
    echo "docs: installing MkDocs" >&2
    python3 -m venv "$venv"
    "$venv/bin/pip" install --quiet --disable-pip-version-check --no-deps --requirement "$pins"
    touch "$venv/installed"
  fi
) 9>"$venv.lock"

# The pages keep their places relative to each other, so links work here and in the repository.
mkdir "$XCE_DOCS_PAGES"
cp -r ./*.md docs tools/docs/site.css "$XCE_DOCS_PAGES"
cp --parents apiserver/README.md e2e/requirements.md python/README.md "$XCE_DOCS_PAGES"
if ! log=$("$venv/bin/mkdocs" build --config-file tools/docs/mkdocs.yml 2>&1); then
  echo "$log" >&2
  exit 1
fi
[ $# = 1 ] || echo "docs: built ./site; to read it, run: python3 -m http.server --bind 127.0.0.1 -d site"
