#!/bin/bash
# usage: event.sh EVENT
#
# Runs one event in its timeline's folder. An event is a shell command, which may use the functions
# below. $T names the timeline's queue, account and reservation. $a, $b and so on are its job IDs.
set -eu
T=${PWD##*/}
HOSTS=$(grep "^${T}n" ../hosts | paste -sd,)
# shellcheck source=/dev/null
. ./ids

# Slurm checks time limits, warnings and reservations every 30 s.
await() {
  local end=$((SECONDS + 130))
  until "$@"; do
    ((SECONDS < end)) || return 1
    sleep 2
  done
}

set_up() {
  sacctmgr -i add account "$T-parent"
  sacctmgr -i add account "$T" parent="$T-parent"
  sacctmgr -i add user root account="$T"
  local both=(Nodes="$HOSTS" MaxTime=120)
  scontrol create PartitionName="$T" "${both[@]}" PriorityTier=1 PreemptMode=REQUEUE
  scontrol create PartitionName="$T-urgent" "${both[@]}" PriorityTier=2 PreemptMode=OFF
  await has_account
}

# usage: submit NAME [--step] [OPTION...]. A job uses every host, so the scheduler has no choice.
submit() {
  local name=$1 step='' warning=B:USR2 id
  shift
  if [ "${1:-}" = --step ]; then step=$1 warning=USR2 && shift; fi
  id=$(sbatch --parsable -J "$T-$name" -p "$T" -A "$T" -N "$(grep -c "^${T}n" ../hosts)" -t 60 \
    --mem=200 --requeue --signal="$warning@1200" "$@" \
    --wrap "exec /usr/bin/python3 -IS ../job.py $name batch $step")
  echo "$name=$id" >>ids
}

# usage: finish JOB CODE. Makes the job's processes exit.
finish() {
  awk -v job="$1." '$1 == "start" && index($2, job) == 1 { pid[$2] = $3 }
    END { for (process in pid) print pid[process] }' log |
    while read -r pid; do kill -s "RTMIN+$2" "$pid" || true; done
}

reserve() { scontrol create reservation ReservationName="$T" Nodes="$HOSTS" "$@"; }
unreserve() { scontrol delete ReservationName="$T"; }
# Slurm's sreport sees usage only after a rollup. XCE has none.
bill() { flock ../hosts sacctmgr -i rollup "$(date -d -1hour +%FT%H:00)" "$(date -d +1hour +%FT%H:00)" || true; }
limit() { sacctmgr -i modify user root where account="$T" set "$@"; }

has_account() { sshare -nP -A "$T" -o User | grep -q root; }
ended() { [ -z "$(squeue -h -t R,CG -j "$1")" ]; }
warned() { tac log | sed '/^event/q' | grep -q "^signal $1[.].*USR2"; }
reserved() { scontrol show reservation "$T" | grep -q State=ACTIVE; }
# For events that consist of the passing of time.
lasted() { ((SECONDS >= $1)); }

eval "$1"
