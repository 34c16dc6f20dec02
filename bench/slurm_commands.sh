#!/bin/bash
# usage: slurm_commands.sh [--real] CALLS
#
# Times the sbatch, squeue and sacct on PATH against an empty cluster, and checks their answers.
# Prints calls per second, as lines of "NAME RATE". With --real, it starts Debian's Slurm and times
# its commands; that needs root.
set -euo pipefail
export LC_ALL=C

if [ "${1:-}" = --real ]; then
  self=$(readlink -f "$0")
  reference=$(dirname "$self")/../e2e/system/slurm/diff
  "$reference/fetch_slurm.sh" >&2
  exec "$reference/real_slurm.sh" "$self" "$2"
fi
calls=$1
answers=$(mktemp)
trap 'rm -f "$answers"' EXIT

measure() { # NAME LINES COMMAND...: the command makes all calls, and each must print that many lines
  local name=$1 wanted=$(($2 * calls)) begin end lines
  shift 2
  begin=$EPOCHREALTIME
  "$@" >"$answers"
  end=$EPOCHREALTIME
  lines=$(wc -l <"$answers")
  if ((lines != wanted)); then
    echo "slurm_commands.sh: $name printed $lines lines instead of $wanted" >&2
    exit 1
  fi
  awk -v name="$name" -v n="$calls" -v b="$begin" -v e="$end" 'BEGIN { print name, n / (e - b) }'
}

in_a_loop() {
  for ((call = 0; call < calls; call++)); do "$@"; done
}

eight_at_a_time() {
  seq "$calls" | xargs -P 8 -I {} "$@"
}

# Slurm's database learns of a job some seconds after the submission.
await_accounting() { # JOB
  local end=$((SECONDS + 60))
  until [ -n "$(sacct -nPX -o JobID -j "$1")" ]; do
    if ((SECONDS > end)); then
      echo "slurm_commands.sh: sacct does not list job $1 after 60 s" >&2
      exit 1
    fi
    sleep 0.1
  done
}

submit=(sbatch -H --parsable -o /dev/null --wrap true)
job=$("${submit[@]}")
measure sbatch 1 in_a_loop "${submit[@]}"
await_accounting "$(tail -n 1 "$answers")"
measure squeue $((calls + 1)) in_a_loop squeue -h -o '%i %t'
measure sacct 1 in_a_loop sacct -nPX -o JobID,State -j "$job"
measure parallel-sbatch 1 eight_at_a_time "${submit[@]}"
