#!/bin/bash
# usage: real_slurm.sh --no-daemons run_site.sh DIR NODES COMMAND...
#
# Runs a command in a Slurm cluster with DIR/slurm.conf and DIR/gres.conf. NODES names its nodes.
set -euo pipefail
dir=$1
read -ra nodes <<<"$2"
shift 2

cp "$dir"/{slurm,gres}.conf /etc/slurm
echo "127.0.0.1 ${nodes[*]}" >>/etc/hosts
for i in {2..15}; do mknod "/run/cluster/gpu$i" c 1 "$((i + 20))"; done
slurmctld -D >"$dir/slurmctld.log" 2>&1 &
until grep -q 'Running as primary' "$dir/slurmctld.log"; do
  kill -0 $! 2>/dev/null || { tail -n 3 "$dir/slurmctld.log" >&2 && exit 1; }
  sleep 0.05
done
for node in "${nodes[@]}"; do
  # shellcheck disable=SC2016
  unshare --uts sh -c 'hostname "$1" && exec slurmd -D' - "$node" >"$dir/$node.log" 2>&1 &
done
"$@"
