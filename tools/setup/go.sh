# shellcheck shell=bash
# shellcheck disable=SC2154  # tools/setup.sh sets root and cache
# Go and its modules. Distributions keep a Go long after its last security fix, so the version is
# pinned here, and comes from Go's module proxy unless the machine has one that is at least as new.

go_version=1.27.5
declare -A go_archives=(
  [x86_64]='amd64 4759eb3a2fe575e774414e1d470f4ba6306dabcd41721064d788ef09836a1476'
  [aarch64]='arm64 925e6c32e83fc4081e5728484cfb43feefb530e39d38ee355a9753dba7d0993e'
)

download_go() { # DIRECTORY
  local architecture sha256 name proxies proxy urls=()
  read -r architecture sha256 <<<"${go_archives[$(uname -m)]}"
  name=v0.0.1-go$go_version.linux-$architecture
  IFS=',|' read -ra proxies <<<"${GOPROXY:-},https://proxy.golang.org"
  for proxy in "${proxies[@]}"; do
    [[ $proxy != *://* ]] || urls+=("$proxy/golang.org/toolchain/@v/$name.zip")
  done
  say "downloading Go $go_version"
  rm -rf "$1.new"
  mkdir -p "$1.new"
  download "$1.new/go.zip" "$sha256" "${urls[@]}"
  unzip -q "$1.new/go.zip" -d "$1.new"
  # A module cannot contain go.mod files, so the archive has renamed them.
  find "$1.new" -name _go.mod | while read -r name; do cp "$name" "${name%_go.mod}go.mod"; done
  mv "$1.new"/golang.org/toolchain@* "$1"
  rm -r "$1.new"
}

# Sets $go_bin.
install_go() {
  local version
  if version=$(GOTOOLCHAIN=local go env GOVERSION 2>/dev/null) &&
    [[ $version =~ ^go([0-9]+\.[0-9]+\.[0-9]+) ]] && is_at_least "${BASH_REMATCH[1]}" "$go_version"; then
    go_bin=$(dirname "$(command -v go)")
  else
    go_bin=$cache/go/$go_version-$(uname -m)/bin
    [ -x "$go_bin/go" ] || download_go "${go_bin%/bin}"
  fi
}

print_go_variables() {
  printf 'export XCE_GO=%q GOMODCACHE=%q GOCACHE=%q\n' "$go_bin/go" "$cache/go/modules" "$cache/go/build"
  echo 'unset GOROOT'
  # A system's own directory stays where it is, so that it hides nothing of the toolchain.
  [[ $go_bin != "$cache"/* ]] || printf 'xce_prepend_to_path %q\n' "$go_bin"
}

download_modules_of() { # DIRECTORY
  (cd "$1" && GOTOOLCHAIN=local GOFLAGS='-mod=mod -modcacherw' "$go_bin/go" mod download)
}

download_go_modules() {
  local module
  while read -r module; do
    grep -q '^require' "$module/go.mod" || continue
    if ! GOPROXY=off download_modules_of "$module" 2>/dev/null; then
      say "downloading the Go modules of ${module#"$root/"}"
      download_modules_of "$module" || die "go mod download failed in $module"
    fi
  done < <(find "$root" -name 'bazel-*' -prune -o -name node_modules -prune -o -name go.mod -printf '%h\n' | sort)
}
