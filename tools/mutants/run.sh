#!/bin/bash
# run.sh [--all] [NAME...]: applies each named fault (tools/mutants/NAME.patch; default: every one) to the last commit, in
# a worktree of its own, and shows which test catches it. The tests that should are named in the patch; they run in that
# order until one fails, or with --all every one. Exit code 1 when a fault survives, does not apply or does not build.
# run.sh --check: only says which faults do not apply to the files as they are, lack a header, or name tests that do not exist.
set -uo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
root=$PWD every=no names=()

field() { sed -n "s/^# $1: //p" "$root/tools/mutants/$2.patch"; }
check_all() {
  local f line label package bad=0
  for f in tools/mutants/*.patch; do
    git apply --check --recount "$f" 2>/dev/null || { echo "$f: does not apply any more: make it anew"; bad=1; }
    f=${f##*/}
    for line in Fault Tests; do
      [ -n "$(field "$line" "${f%.patch}")" ] || { echo "tools/mutants/$f: the line '# $line: ...' is missing"; bad=1; }
    done
    for label in $(field Tests "${f%.patch}"); do
      package=${label%:*}
      grep -qs "\"${label#*:}\"" "${package#//}/BUILD.bazel" && continue
      [ -f "${package#//}/${label#*:}.cc" ] && continue
      compgen -G "${package#//}/*/${label#*:}.cc" >/dev/null && continue
      echo "tools/mutants/$f: there is no test $label"; bad=1
    done
  done
  return $bad
}

for a in "$@"; do
  case $a in
    --all) every=yes ;;
    --check) check_all; exit ;;
    -h | --help) sed -n '2,5s/^# //p' "$0"; exit 0 ;;
    *) [ -f "tools/mutants/$a.patch" ] || { echo "mutants: there is no fault '$a'; there are: $(cd tools/mutants && echo *.patch | sed 's/\.patch//g')" >&2; exit 2; }
      names+=("$a") ;;
  esac
done
if ((${#names[@]} == 0)); then
  for f in tools/mutants/*.patch; do f=${f##*/}; names+=("${f%.patch}"); done
fi

scratch=$(mktemp -d)
tree=$scratch/tree
finish() {
  if [ -d "$tree" ]; then
    (cd "$tree" && bazel clean --expunge >/dev/null 2>&1; bazel shutdown >/dev/null 2>&1)
    git -C "$root" worktree remove --force "$tree"
  fi
  rm -rf "$scratch"
}
trap finish EXIT
trap 'exit 130' INT TERM
git worktree add -q --detach "$tree" HEAD || exit 2
git diff --quiet HEAD || echo "mutants: what is not committed takes no part" >&2

first_failure() { # prints the first test case that failed in the last run
  sed -nE -e 's/^\[  FAILED  \] ([A-Za-z0-9_/]+\.[A-Za-z0-9_/]+).*/\1/p' -e 's/^ *--- FAIL: ([^ ]+).*/\1/p' \
    -e 's/^FAIL: (test_[^ ]+).*/\1/p' "$scratch/log" | head -n 1
}

row() { printf '%-24s %-9s %s\n' "$1" "$2" "$3"; }
table=()
bad=0
cd "$tree" && XCE_SYSTEM=${XCE_BUILT_ON%-*} tools/setup.sh || exit 2
# shellcheck disable=SC1091
. .setup/variables.sh
for name in "${names[@]}"; do
  git checkout -q --force HEAD -- . || exit 2
  if ! git apply --recount "$root/tools/mutants/$name.patch"; then
    table+=("$(row "$name" BROKEN "the patch does not apply any more: make it anew")")
    bad=1
    continue
  fi
  echo "mutants: $name: $(field Fault "$name")" >&2
  caught=() survived=() broken=
  for label in $(field Tests "$name"); do
    # With its parts, in every tier.
    mapfile -t parts < <(bazel query "filter('^$label(\.(?!alone).*)?\$', tests(${label%:*}:all))" 2>/dev/null)
    bazel test --config=release --test_output=errors --notest_keep_going --test_env=XCE_ALL_SEEDS=1 --test_tag_filters= "${parts[@]}" >"$scratch/log" 2>&1
    case $? in
      0) survived+=("$label") ;;
      3) caught+=("$label ($(first_failure))"); [ $every = yes ] || break ;;
      *) broken=$label; tail -n 25 "$scratch/log" >&2; break ;;
    esac
  done
  if [ -n "$broken" ]; then
    table+=("$(row "$name" BROKEN "$broken could not be built")"); bad=1
  elif ((${#caught[@]} == 0)); then
    table+=("$(row "$name" SURVIVED "not seen by ${survived[*]}")"); bad=1
  else
    for one in "${caught[@]}"; do table+=("$(row "$name" caught "$one")"); done
    for one in ${survived[@]+"${survived[@]}"}; do table+=("$(row "" "" "not by $one")"); done
  fi
  echo "${table[-1]}" >&2
done
printf '\n'
row MUTANT RESULT "BY"
printf '%s\n' "${table[@]}"
exit $bad
