#!/bin/bash
# usage: file_copies.sh XCE MEGABYTES FILES
#
# Copies one large file and many small ones to a job and back, with `xce cp` and with rsync over
# OpenSSH, and checks the copies. Prints the best of three times, as lines of "NAME SECONDS". The
# lines for rsync are missing unless it is installed, and sshd too or `tools/setup.sh system` has
# unpacked it.
set -euo pipefail
export LC_ALL=C

xce=$1
top=$(mktemp -d "$HOME/copies.XXXXXX")
server=
ulimit -v $((2 << 20)) # 2 GiB for each process
trap '[ -z "$server" ] || kill "$server"; rm -rf "$top"' EXIT
cd "$top"
# There are at most three copies of each file. In memory, they could exhaust it.
needed_mb=$((3 * ($2 + $3 / 128) + 1024))
free_mb=$(df --output=avail -BM . | tr -dc 0-9)
if [ "$(stat -f -c %T .)" = tmpfs ]; then
  free_mb=$(awk -v mb="$free_mb" '/^MemAvailable/ { print int($2 / 2048 < mb ? $2 / 2048 : mb) }' /proc/meminfo)
fi
if ((free_mb < needed_mb)); then
  echo "file_copies.sh: $top has room for $free_mb MiB, but the copies need $needed_mb" >&2
  exit 1
fi
mkdir -p large small job
head -c "${2}M" /dev/urandom >large/file
for ((part = 0; part < $3 / 200; part++)); do
  mkdir "small/$part"
  head -c $((200 * 4096)) /dev/urandom | split -b 4096 - "small/$part/"
done
job=$("$xce" submit --quiet --wait --workdir "$top/job" -- true)

start_sshd() {
  local port sshd=/usr/sbin/sshd alone=()
  [ -x $sshd ] || sshd=$(getent passwd "$EUID" | cut -d: -f6)/.cache/xce/sshd$sshd
  command -v rsync >/dev/null && [ -x "$sshd" ] || return 0
  if [ "$EUID" = 0 ]; then # it then needs a user and a directory of its own
    { cat /etc/passwd && echo 'sshd:x:65534:65534::/run/sshd:/bin/false'; } >users
    alone=(unshare --mount sh -ec 'mount --bind users /etc/passwd; mount -t tmpfs none /run
      mkdir /run/sshd; exec "$@"' -)
  fi
  ssh-keygen -q -t ed25519 -N '' -f key
  port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
  setpriv --pdeathsig TERM "${alone[@]}" "$sshd" -D -f /dev/null -h "$top/key" \
    -o "ListenAddress=127.0.0.1:$port" -o PidFile=none -o StrictModes=no \
    -o PasswordAuthentication=no -o "AuthorizedKeysFile=$top/key.pub" &
  server=$!
  export RSYNC_RSH="ssh -q -F /dev/null -p $port -i $top/key -o BatchMode=yes \
    -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null"
  for _ in {1..50}; do
    if $RSYNC_RSH 127.0.0.1 true; then return; fi
    sleep 0.1
  done
  echo "file_copies.sh: cannot log in to the private sshd" >&2
  exit 1
}

measure() { # NAME ORIGINAL COPY COMMAND...
  local name=$1 original=$2 copy=$3 begin
  shift 3
  rm -rf "$copy"
  sync -f .
  begin=$EPOCHREALTIME
  "$@"
  awk -v name="$name" -v b="$begin" -v e="$EPOCHREALTIME" 'BEGIN { print name, e - b }'
  diff -r "$original" "$copy" >&2
}

start_sshd
for _ in 1 2 3; do
  for what in large small; do
    measure "put-$what" $what "job/$what" "$xce" cp $what "$job:"
    measure "get-$what" $what back "$xce" cp "$job:$what" back
    [ -n "$server" ] || continue
    measure "rsync-put-$what" $what "job/$what" rsync -a $what "127.0.0.1:$top/job/"
    measure "rsync-get-$what" $what back rsync -a "127.0.0.1:$top/job/$what/" back
  done
done >seconds
sort -k1,1 -k2,2g seconds | awk '!seen[$1]++'
