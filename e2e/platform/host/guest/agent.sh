#!/bin/bash
# Runs inside the virtual machine. Reads requests "ID SECONDS BASE64_SCRIPT" from a virtual serial
# port, runs each script as root, and replies "ID EXIT_CODE BASE64_OUTPUT".
export HOME=/root LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive
cd /root || exit
ports=(/dev/vport*p1)
mkfifo /run/agent-idle
exec 3<>"${ports[0]}" 4<>/run/agent-idle
while :; do
  # Reading fails while the host is not connected.
  read -r id seconds script <&3 || {
    read -r -t 0.1 <&4 # unlike sleep, starts no process
    continue
  }
  base64 -d <<<"$script" >/run/agent-script
  rm -f /run/agent-output
  timeout -k 2 "$seconds" bash -e /run/agent-script </dev/null >/run/agent-output 2>&1 3<&- 4<&-
  echo "$id $? $(tail -c 100000 /run/agent-output | base64 -w0)" >&3
done
