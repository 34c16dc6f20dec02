#!/bin/bash
# build.sh DIR: makes an OCI image of Debian 12 and XCE's Debian packages in DIR, and writes it
# there as an archive. Needs a Debian mirror, and root or user namespaces, but no container engine.
# shellcheck disable=SC2016  # mmdebstrap passes the root to its hooks as $1
set -euo pipefail
out=$(realpath "$1")
cd "$(dirname "$0")"
version=$(cat ../../VERSION) architecture=$(dpkg --print-architecture)
scratch=$(mktemp -d)
trap 'rm -rf --one-file-system "$scratch"' EXIT

# What the hooks below add to the root.
mkdir -p "$scratch/files/tmp/xce" "$scratch/files/usr/libexec/xce"
cp -r pod "$scratch/files/usr/libexec/xce"
cp configure.sh "$scratch/files/tmp/xce"
for name in xce xce-{controller,scheduler,worker,apiserver,slurm,slurm-compat} libxce0; do
  cp "$out/${name}_${version}_$architecture.deb" "$scratch/files/tmp/xce"
done
tar -C "$scratch/files" --owner=0 --group=0 --mode=go=u-w -cf "$scratch/files.tar" \
  tmp/xce usr/libexec/xce/pod

# Without merged-usr, the package that merges /usr would bring Perl along.
mmdebstrap --quiet --variant=apt --format=tar --hook-dir=/usr/share/mmdebstrap/hooks/merged-usr \
  --include=ca-certificates,curl,jq,libnss-extrausers,openssl,procps,python3-kubernetes,tini \
  --include=systemd-standalone-sysusers \
  --dpkgopt='path-exclude=/usr/share/'{doc,info,locale,man}'/*' \
  --dpkgopt='path-include=/usr/share/doc/*/'{copyright,third-party-licenses.txt} \
  --customize-hook="tar-in $scratch/files.tar /" \
  --customize-hook='chroot "$1" /tmp/xce/configure.sh' \
  --customize-hook='rm -f "$1/etc/hostname" "$1/etc/resolv.conf"' \
  bookworm "$scratch/root.tar"

image=$scratch/layout:$version
umoci init --layout "$scratch/layout"
umoci new --image "$image"
umoci raw add-layer --image "$image" "$scratch/root.tar"
umoci config --image "$image" --architecture "$architecture" \
  --config.entrypoint tini --config.entrypoint -- --config.cmd bash \
  --config.env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin --config.env LANG=C.UTF-8 \
  --config.label org.opencontainers.image.title=XCE \
  --config.label "org.opencontainers.image.version=$version"
umoci gc --layout "$scratch/layout"
tar -C "$scratch/layout" --owner=0 --group=0 -cf "$out/xce-$version-image-$architecture.tar" \
  oci-layout index.json blobs
