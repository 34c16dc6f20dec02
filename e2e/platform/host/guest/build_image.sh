#!/bin/bash
# build_image.sh DIR SUITE PACKAGE,...: writes a disk image of a Debian release with these
# additional packages to DIR, as base.img, vmlinuz, initrd and the list "packages". It contains
# nothing of XCE. Needs root and a Debian mirror.
# shellcheck disable=SC2016  # mmdebstrap passes the root to its hooks as $1
set -euo pipefail
out=$1 suite=$2 root=$1/root
trap 'rm -rf --one-file-system "$root"' EXIT
packages=systemd-sysv,udev,dbus,libpam-systemd,linux-image-cloud-amd64,initramfs-tools,procps
packages+=,openssh-server,openssh-client,curl,iproute2,rpm,openssl,faketime,e2fsprogs
packages+=,dbus-user-session,exim4-daemon-light,slapd,nslcd,libnss-ldapd
packages+=,munge,nfs-kernel-server,openmpi-bin,$3
# Naming a mirror leaves out the security suite. Debian 11's lists files that are no longer served.
mirror=()
[ "$suite" != bullseye ] || mirror=(http://deb.debian.org/debian)
# In its own mount namespace, so that an interruption leaves nothing of the host mounted in DIR.
unshare --mount mmdebstrap --quiet --mode=root --variant=apt --include="$packages" --dpkgopt=force-unsafe-io \
  --aptopt='Acquire::Check-Valid-Until "false"' \
  --essential-hook='mkdir -p "$1/etc/initramfs-tools/conf.d" "$1/usr/share/initramfs-tools/modules.d"
    printf "MODULES=list\nCOMPRESS=gzip\nRESUME=none\n" > "$1/etc/initramfs-tools/conf.d/vm"
    printf "virtio_pci\nvirtio_blk\nvirtio_console\next4\n" > "$1/usr/share/initramfs-tools/modules.d/vm"' \
  "$suite" "$root" "${mirror[@]}"

echo ctl1 >"$root/etc/hostname"
printf '127.0.0.1 localhost\n127.0.1.1 ctl1\n' >"$root/etc/hosts" # as Debian's installer writes it
: >"$root/etc/fstab"
rm -f "$root/etc/resolv.conf"
mkdir -p "$root/var/log/journal"
install -d -m 1777 "$root/var/check" # for files that jobs and checks exchange

# Root can log in as each user over the machine's own loopback interface.
mkdir -p "$root/root/.ssh"
chroot "$root" ssh-keygen -q -t ed25519 -N '' -C vm -f /root/.ssh/id_ed25519
printf 'StrictHostKeyChecking no\nLogLevel ERROR\nKexAlgorithms curve25519-sha256\n' >"$root/root/.ssh/config"
for user in ann bob; do
  chroot "$root" useradd --create-home --shell /bin/bash $user
  install -D -m 644 "$root/root/.ssh/id_ed25519.pub" "$root/home/$user/.ssh/authorized_keys"
done

install -m 755 "$(dirname "$0")/agent.sh" "$root/usr/local/sbin/vm-agent"
printf '[Service]\nExecStart=/usr/local/sbin/vm-agent\nRestart=always\n[Install]\nWantedBy=multi-user.target\n' \
  >"$root/etc/systemd/system/vm-agent.service"
chroot "$root" systemctl -q enable vm-agent
# These take minutes under emulation, and no check needs them.
chroot "$root" systemctl -q mask systemd-udev-trigger systemd-udevd serial-getty@ getty@ getty-static \
  apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer fstrim.timer e2scrub_all.timer e2scrub_reap \
  exim4-base.timer

# Checks start these when they need them.
chroot "$root" systemctl -q disable munge nfs-server nfs-client.target nfs-blkmap rpcbind rpcbind.socket \
  exim4 slapd nslcd
printf '[nfsd]\nvers3=n\nthreads=2\ngrace-time=10\nlease-time=10\n' >"$root/etc/nfs.conf"

dpkg-query --admindir="$root/var/lib/dpkg" --show --showformat='${Package} ${Provides}\n' |
  tr , ' ' >"$out/packages"
install -m 644 "$root"/boot/vmlinuz-* "$out/vmlinuz"
install -m 644 "$root"/boot/initrd.img-* "$out/initrd"
mke2fs -q -t ext4 -d "$root" "$out/base.img" 4G
chmod 644 "$out/base.img" "$out/packages"
