#!/bin/sh
# The prolog or the epilog, according to the name of the link. On a timeline's first host, it waits
# while the file HOOK.slow exists, and fails while HOOK.fails exists.
PATH=/usr/bin:/bin
hook=${0##*/}
case $SLURMD_NODENAME in *n1) ;; *) exit 0 ;; esac
cd "${0%/*}/${SLURMD_NODENAME%n1}" || exit
echo "hook $hook began" >>log
while [ -e "$hook.slow" ]; do sleep 0.5; done
echo "hook $hook ended" >>log
[ ! -e "$hook.fails" ]
