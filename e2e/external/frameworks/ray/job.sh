#!/bin/bash
#SBATCH --nodelist=n1,n2 --nodes=2 --ntasks-per-node=1
set -eu

test -f "$HOME/ray_bootstrap_config.yaml"
export RAY_USAGE_STATS_ENABLED=0 RAY_AUTH_MODE=token
export RAY_raylet_start_wait_time_s=200 RAY_agent_register_timeout_ms=200000 # for a busy machine
# Ray finds its address from the route to 8.8.8.8, and has no switch for that. Make it each host's own
# address. Only the network namespaces of the site's hosts have this device.
# shellcheck disable=SC2016 # expanded on each host
srun bash -c 'ip route replace local 8.8.8.8 dev card src "$(hostname --ip-address)"'
ray get-auth-token --generate >/dev/null
temp=$(mktemp -d /tmp/ray.XXXXXX) # the paths of its sockets must be short
trap 'rm -rf "$temp"' EXIT

# start HOST OPTION...: one step per host, which ends with the job.
start() {
  srun --nodes=1 --ntasks=1 --nodelist="$1" ray start --block --node-ip-address="$(address "$1")" \
    --num-cpus=1 --num-gpus=0 --object-store-memory=100000000 "${@:2}" >"$1.log" 2>&1 &
  until grep -qs 'Ray runtime started' "$1.log"; do
    kill -0 $! || { tail "$1.log" "$temp"/session_latest/logs/raylet.* && exit 1; }
    sleep 0.2
  done
}

address() { getent hosts "$1" | cut -d ' ' -f 1; }

mapfile -t hosts < <(scontrol show hostnames "$SLURM_JOB_NODELIST")
head=$(address "${hosts[0]}"):6379 # each host has a network namespace of its own
start "${hosts[0]}" --head --port=6379 --include-dashboard=false --temp-dir="$temp"
start "${hosts[1]}" --address="$head"
RAY_ADDRESS=$head python squares.py
