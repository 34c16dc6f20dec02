#!/bin/bash
# usage: xce_cluster.sh [NAME=VALUE...] BUILT DIR COMMAND [ARGUMENT...]
#
# XCE's counterpart of "real_slurm.sh --timelines DIR", with the programs in the folder BUILT. The
# daemons and jobs end with the command, because they share its PID namespace. Cgroups would outlive
# it, so none are used. They all get the given variables.
set -euo pipefail
[ $$ = 1 ] || exec unshare --pid --fork --mount-proc --kill-child "$0" "$@"
unset "${!XCE_@}"
while [[ $1 =~ ^[A-Z_]+= ]]; do
  export "${1?}"
  shift
done
built=$1 dir=$2
shift 2

await() {
  until "$@" >"$dir/await.log" 2>&1; do
    if ((SECONDS > 90)); then
      tail "$dir"/*.log >&2
      exit 1
    fi
    sleep 0.3
  done
}
start() { "$built/$1" --config /dev/null "${@:2}" >>"$dir/daemons.log" 2>&1 & }
all_idle() { [ "$(sinfo -h -t idle -o %D)" = "$(wc -l <"$dir/hosts")" ]; }

mkdir "$dir/bin"
for name in sacct sacctmgr sbatch scancel scontrol sinfo squeue sreport srun sshare sstat; do
  ln -s "$built/slurm/xce-slurm" "$dir/bin/$name"
done
[ ! -d /etc/xce ] || mount -t tmpfs tmpfs /etc/xce
export PATH=$dir/bin:$PATH XDG_CONFIG_HOME=$dir

start controller/xce_controller --single --listen 127.0.0.1:0 --port-file "$dir/port" \
  --data-dir "$dir/controller"
await test -s "$dir/port"
XCE_MASTERS=127.0.0.1:$(cat "$dir/port")
export XCE_MASTERS
start scheduler/xce_scheduler --fair-share-half-life-s $((365 * 86400))
while read -r host; do
  start worker/xcecd --name "$host" --data-dir "$dir/$host" --cpus 2 --memory-mb 4000 \
    --jobs-as-root --cgroup none --no-limit-memory --prolog "$dir/prolog" --epilog "$dir/epilog"
done <"$dir/hosts"
await all_idle
await sacctmgr -i add account lab
"$@"
