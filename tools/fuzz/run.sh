#!/bin/bash
# ./dev stress fuzz TARGET|all [--seconds N] [--seed S] [--keep DIR]: fuzzes a target of //fuzz with
# libFuzzer, ASan and UBSan, or a target named Fuzz... with Go's fuzzer, which takes no seed. The
# search continues from the inputs in the user's cache. A failing input is saved in DIR (default:
# that cache), and the command that replays it is printed.
# ./dev stress fuzz TARGET --input FILE: runs the target once, on that input.
set -euo pipefail
here=${OLDPWD:-$PWD} # where the user ran ./dev, which has changed directory once
cd "$(dirname "$(readlink -f "$0")")/../.."
cache=${XDG_CACHE_HOME:-$HOME/.cache}/xce/fuzz
seconds=60 seed=0 keep=$cache input='' target='' # libFuzzer replaces seed 0 with a random one

search_option='' # the last option given that applies only to a search

refuse() { echo "fuzz: $*" >&2; exit 2; }
absolute() { case $1 in /*) echo "$1" ;; *) echo "$here/$1" ;; esac; }

while [ $# -gt 0 ]; do
  case $1 in
    --*=*) set -- "${1%%=*}" "${1#*=}" "${@:2}" ;;
    --seconds | --seed | --keep | --input)
      [ -n "${2:-}" ] || refuse "$1 needs a value"
      [ "$1" = --input ] || search_option=$1
      case $1 in
        --seconds) seconds=$2 ;;
        --seed) seed=$2 ;;
        --keep) keep=$(absolute "$2") ;;
        --input) input=$(absolute "$2") ;;
      esac
      shift 2 ;;
    -*) refuse "there is no option '$1'; the options are --seconds, --seed, --keep and --input" ;;
    *) target=$1; shift ;;
  esac
done
[[ $seed =~ ^[0-9]{1,9}$ ]] || refuse "--seed must be an integer from 0 to 999999999, not '$seed'"
if [ -n "$input" ]; then
  [ "${target:-all}" != all ] || refuse "--input needs one target"
  [ -z "$search_option" ] || refuse "$search_option cannot be used with --input"
  [ -f "$input" ] || refuse "there is no file '$input'"
fi
mapfile -t targets < <(sed -nE '/^xce_fuzz_target/,/name/s/^ *name = "(.*)",/\1/p' fuzz/BUILD.bazel)
mapfile -t -O "${#targets[@]}" targets < <(sed -nE 's/^func (Fuzz\w+)\(.*/\1/p' apiserver/*/*_test.go)
if [ -z "$target" ]; then
  printf '%s\n' "${targets[@]}"
  exit 0
fi
[ "$target" = all ] || [[ " ${targets[*]} " = *" $target "* ]] ||
  { echo "fuzz: there is no target '$target'; there are: ${targets[*]}" >&2; exit 2; }
[ "$target" = all ] || targets=("$target")

# NAME FILE: keeps a failing input. The printed path is relative if it is in the tree, so that the
# command also works in another checkout.
save() {
  local path=$keep/$1-${2##*/}
  mkdir -p "$keep"
  mv "$2" "$path"
  printf 'again: ./dev stress fuzz %s --input %q\n' "$1" "$(realpath --relative-base=. "$path")"
}

# NAME: searches, or replays $input. Go reads and writes inputs only in the package's testdata/.
run_go() {
  local go=$XCE_GO package inputs file
  package=$(dirname "$(grep -l "^func $1(" apiserver/*/*_test.go)")
  inputs=$package/testdata/fuzz/$1
  local flags=(-run='^$' -fuzz="^$1\$" -fuzztime="${seconds}s")
  if [ -n "$input" ]; then
    go_copy=$inputs/replay-$$
    install -D -m 644 "$input" "$go_copy"
    flags=(-v -run="^$1\$/^replay-$$\$")
  else
    echo "fuzz: $1 for $seconds s" >&2
  fi
  env -C "$package" GOTOOLCHAIN=local "$go" test -tags libxce_only "${flags[@]}" | tee "$bin/log" || go_code=1
  file=$(sed -n 's|^ *Failing input written to .*/||p' "$bin/log")
  [ -z "$file" ] || save "$1" "$inputs/$file"
}

go_code=0 go_copy=
bin=$(mktemp -d)
trap 'rm -rf "$bin" "$go_copy"' EXIT
if [[ " ${targets[*]}" = *" Fuzz"* ]]; then # the API server calls libxce
  bazel build //libxce/abi:libxce.so.0
  cp bazel-bin/libxce/abi/libxce.so.0 "$bin/"
  export CGO_CPPFLAGS=-I$PWD/libxce/include CGO_LDFLAGS="$bin/libxce.so.0 -Wl,-rpath,$bin"
fi
for name in "${targets[@]}"; do
  [[ $name != Fuzz* ]] || run_go "$name"
done
mapfile -t targets < <(printf '%s_fuzzer\n' "${targets[@]}" | grep -v '^Fuzz')
((${#targets[@]})) || exit $go_code

bazel build --keep_going --config=fuzz "${targets[@]/#///fuzz:}" || { echo "fuzz: could not build them" >&2; exit 1; }
for name in "${targets[@]}"; do cp "bazel-bin/fuzz/$name" "$bin/"; done # another build may replace them

export ASAN_OPTIONS=detect_stack_use_after_return=1:allocator_may_return_null=0 UBSAN_OPTIONS=print_stacktrace=1
limits=(-rss_limit_mb=2048 -malloc_limit_mb=512 -timeout=10)
if [ -n "$input" ]; then
  "$bin/${target}_fuzzer" "${limits[@]}" "$input" || exit 1
  exit 0
fi
shopt -s nullglob
found=()
for name in "${targets[@]/%_fuzzer/}"; do
  mkdir -p "$cache/$name" "$bin/$name"
  echo "fuzz: $name for $seconds s" >&2
  "$bin/${name}_fuzzer" "$cache/$name" "fuzz/corpus/$name" "-artifact_prefix=$bin/$name/" "-max_total_time=$seconds" \
    "-seed=$seed" -max_len=65536 -len_control=20 "${limits[@]}" -print_final_stats=1 -verbosity=0 2>&1 |
    { grep -v '^INFO' || true; } || found+=("$name")
  for file in "$bin/$name"/*; do save "$name" "$file"; done
done
if ((${#found[@]})); then
  echo "fuzz: found faults in ${found[*]}. Fix them and move the inputs to fuzz/corpus/TARGET/." >&2
  exit 1
fi
exit $go_code
