#!/bin/bash
# As much of Apptainer as named containers need, for machines without it. An image is a directory.
set -e
if [ "$2" = build ]; then exec cp -a "${@: -1}" "${@: -2:1}"; fi
if [ "$2" = buildcfg ]; then exec echo "APPTAINER_CONF_FILE=$0.conf"; fi
if [ -z "${IN_NAMESPACE:-}" ]; then
  user=--map-current-user
  [[ " $* " != *" --fakeroot "* ]] || user=--map-root-user
  IN_NAMESPACE=1 exec unshare "$user" ${APPTAINER_PID:+--pid --fork} --keep-caps --mount "$0" "$@"
fi
unset IN_NAMESPACE
shift 2
mounts=(/dev /dev /proc /proc)
[[ " $* " == *" --no-mount=home,cwd,tmp"* ]] || mounts+=(/tmp /tmp)
while [[ $1 == -* ]]; do
  [[ ! $1 =~ \"source=(.*)\",\"destination=(.*)\" ]] || mounts+=("${BASH_REMATCH[@]:1}")
  shift
done
root=$1
shift
# A missing target is an error for the variable's binds, but not for those of the settings.
for bind in ${APPTAINER_BINDPATH:+${APPTAINER_BINDPATH//,/ }}; do mounts+=("${bind%:*}" "${bind#*:}"); done
while read -r bind; do
  [ ! -e "$root${bind#*:}" ] || mounts+=("${bind%:*}" "${bind#*:}")
done < <([ ! -f "$0.conf" ] || sed -n 's/^bind path = //p' "$0.conf")
mount --bind "$root" "$root"
mounts=("${mounts[@]/#\/var\/system\///usr/}") # the absolute link of image.py
for ((i = 0; i < ${#mounts[@]}; i += 2)); do mount --rbind "${mounts[i]}" "$root${mounts[i + 1]}"; done
# shellcheck disable=SC2016  # for the shell in the container
exec /usr/sbin/chroot "$root" /bin/sh -c 'for f in /.singularity.d/env/*; do [ ! -f "$f" ] || . "$f"; done
exec "$@"' sh "$@"
