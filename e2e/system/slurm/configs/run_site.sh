#!/bin/bash
# usage: run_site.sh NODES COMMAND...
#
# Runs a command in a Slurm cluster with ./slurm.conf and ./gres.conf. NODES names its nodes.
# Run it only in sandbox.sh.
set -euo pipefail
read -ra nodes <<<"$1"
shift

mkdir -p /etc/slurm /run/munge /run/cluster/{state,spool}
cp {slurm,gres}.conf /etc/slurm
echo CgroupPlugin=disabled >/etc/slurm/cgroup.conf
echo "127.0.0.1 ${nodes[*]}" >>/etc/hosts
for i in {0..15}; do ln -s /dev/null "/run/cluster/gpu$i"; done
(umask 077 && head -c 256 /dev/urandom >munge.key)
munged --force --key-file=munge.key --log-file="$PWD/munge.log" --seed-file="$PWD/munge.seed"
slurmctld -D >slurmctld.log 2>&1 &
until grep -qs 'Running as primary' slurmctld.log; do
  kill -0 $! 2>/dev/null || { tail -n 3 slurmctld.log >&2 && exit 1; }
  sleep 0.05
done
for node in "${nodes[@]}"; do
  slurmd -D -N "$node" >"node-$node.log" 2>&1 &
done
"$@"
