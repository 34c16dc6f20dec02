#!/bin/bash
# usage: sandbox.sh COMMAND [ARGUMENT...]
#
# Runs a command with its own processes, network, /mnt, /etc/xce, users and fake GPUs. Every run
# thus has the same paths and ports, and leaves nothing behind.
set -euo pipefail
[ $$ = 1 ] || exec unshare --pid --fork --mount-proc --kill-child --net --uts "$0" "$@"

ip link set lo up
hostname localhost
mount -t tmpfs -o mode=755 tmpfs /mnt
mkdir -p /mnt/{dev/pts,dev/shm,etc/upper,etc/work,home/root,seen,gates}
chmod 1777 /mnt/{dev/shm,seen,gates}
cp -a /dev/{null,zero,full,random,urandom,tty,ptmx,fd,stdin,stdout,stderr} /mnt/dev
mount --bind /dev/pts /mnt/dev/pts
mount --rbind /mnt/dev /dev

mount -t overlay -o lowerdir=/etc,upperdir=/mnt/etc/upper,workdir=/mnt/etc/work overlay /etc
rm -rf /etc/xce
mkdir /etc/xce
echo 127.0.0.1 localhost n1 n2 n3 >/etc/hosts
for user in ann:61001 bob:61002; do
  echo "${user%:*}:x:${user#*:}:${user#*:}::/mnt/home/${user%:*}:/bin/bash" >>/etc/passwd
  echo "${user%:*}:x:${user#*:}:" >>/etc/group
  install -d -o "${user#*:}" -g "${user#*:}" "/mnt/home/${user%:*}"
done

mount --bind -o ro /usr /usr # the daemons are root, and scenarios give them paths there
mount -t tmpfs tmpfs /proc/driver
mount -t tmpfs -o mode=755 tmpfs /usr/local/bin
ln -s /bin/false /usr/local/bin/nvidia-smi
for card in 0 1 2 3; do
  mkdir -p /proc/driver/nvidia/gpus/0000:1$card:00.0
  printf 'Model: \t NVIDIA H100\nGPU UUID: \t GPU-card%s\nDevice Minor: \t %s\n' $card $card \
    >/proc/driver/nvidia/gpus/0000:1$card:00.0/information
  mknod -m 666 /dev/nvidia$card c 195 $card
done
"$@"
