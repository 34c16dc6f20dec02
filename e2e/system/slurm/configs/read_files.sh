#!/bin/bash
# usage: real_slurm.sh --no-daemons read_files.sh DIR...
#
# Starts slurmctld with each DIR/slurm.conf, and saves in DIR what scontrol shows and writes. If
# slurmctld refuses the file, only its log is saved.
set -euo pipefail

for dir in "$@"; do
  rm -rf /run/cluster/state/* /etc/slurm/*
  cp "$dir"/*.conf /etc/slurm
  slurmctld -D >"$dir/log" 2>&1 &
  controller=$!
  until grep -q 'Running as primary' "$dir/log" || ! kill -0 "$controller" 2>/dev/null; do
    sleep 0.05
  done
  if kill -0 "$controller" 2>/dev/null; then
    { # scontrol also reads the file, and repeats its warnings
      scontrol show config >"$dir/config"
      scontrol --all --oneliner show partitions >"$dir/partitions"
      scontrol --all --oneliner show nodes >"$dir/nodes"
      scontrol write config
    } &>>"$dir/log"
    cat /etc/slurm/slurm.conf.* >"$dir/written"
    kill -KILL "$controller"
  fi
  wait "$controller" 2>/dev/null || true
done
