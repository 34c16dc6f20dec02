# shellcheck shell=bash
# What the parts of the set-up share.

# shellcheck disable=SC2034  # for the scripts that include this one
cache=${XDG_CACHE_HOME:-$HOME/.cache}/xce

say() { printf 'setup: %s\n' "$*" >&2; }

die() {
  say "$*"
  exit 1
}

refuse() { die "$*"$'\n'"Nothing was changed."; }

update_file() { # FILE, with the text on standard input. A build may be reading the file.
  local text
  text=$(cat)
  [ "$(cat "$1" 2>/dev/null)" = "$text" ] || printf '%s\n' "$text" >"$1"
}

is_at_least() { # VERSION MINIMUM
  printf '%s\n' "$2" "$1" | sort --check=quiet --version-sort
}

download() { # FILE SHA256 URL...: tries each address
  local url
  for url in "${@:3}"; do
    curl --fail --silent --show-error --location --retry 3 --output "$1" "$url" || continue
    [ "$(sha256sum <"$1")" = "$2  -" ] || die "$url does not have the pinned checksum"
    return
  done
  die "could not download $3"
}

write_clang() { # FILE CCACHE CLANG OPTION...: Bazel needs the compiler as one program
  update_file "$1" <<SCRIPT
#!/bin/sh
export CCACHE_INODECACHE=1 CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
exec $2 $3 -Qunused-arguments "\$@"${4:+ ${*:4}}
SCRIPT
  chmod +x "$1"
}
