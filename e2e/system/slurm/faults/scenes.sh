#!/bin/bash
# Prints the bytes that jobs write, and what broken ranks, hosts and directories do to them.
# Runs as root in a cluster with the shape of e2e/framework/site, on Slurm or on XCE.
# shellcheck disable=SC2016  # the tasks expand these
set -u
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder" || exit 1

scene() { printf '%s: %s\n' "$1" "$(tr '\n' ' ' <<<"$2" | sed 's/ *$//')"; }
digest() { cksum | cut -d' ' -f1,2; }
fate() { scontrol show job "$1" | grep -oE '(JobState|ExitCode|Restarts)=[^ ]+' | sort; }
await() { until eval "$1"; do sleep 0.1; done; }
ended() { await "[ -z \"\$(squeue -h -j $1 -o %T)\" ]" && fate "$1"; }
batch() { sbatch --parsable "$@" | cut -d';' -f1; }

# Each rank writes whole blocks, which end in the middle of lines.
rows='seq -f "$SLURM_PROCID %0150g" 3000'
scene "lines of eight ranks" "$(srun -N2 -n8 sh -c "$rows" | sort | digest)"
# Slurm tears a few labelled lines at the ends of blocks, so each rank writes only one block here.
scene "labelled lines" "$(srun -l -N2 -n8 sh -c "${rows/3000/20}" | sort | digest)"
scene "lines on standard error" "$(srun -Q -N2 -n8 sh -c "$rows >&2" 2>&1 | sort | digest)"
ended "$(batch -N2 -n8 -o all.out --wrap "srun sh -c '$rows'")" >/dev/null
scene "lines in a job's file" "$(sort all.out | digest)"
srun -N2 -n4 -o 'rank%t.out' sh -c "$rows"
scene "a file per rank" "$(cat rank?.out | digest)"

for byte in {0..255}; do printf '%b' "\\0$(printf %o "$byte")"; done >bytes
scene "every byte" "$(srun -n1 cat bytes | digest)"
scene "every byte through standard input" "$(srun -n1 cat <bytes | digest)"
scene "input for all ranks" "$(srun -n2 cksum <bytes | sort)"
scene "a last line without its end" "$(srun -n1 printf 'a\nb' | od -An -c)"
scene "the same with a label" "$(srun -l -n1 printf 'a\nb' | od -An -c)"
scene "a line of a megabyte" "$(srun -n1 sh -c 'head -c 1000000 /dev/zero | tr "\0" x' | digest)"

broken() { # OPTIONS COMMAND_OF_RANK_1 COMMAND_OF_THE_OTHERS
  ended "$(batch -N2 -n4 -o /dev/null \
    --wrap "srun $1 sh -c 'if [ \$SLURM_PROCID = 1 ]; then $2; else $3; fi'")"
}
scene "a rank fails" "$(broken '' 'exit 3' true)"
scene "a rank crashes" "$(broken '' 'kill -SEGV $$' true)"
scene "a rank is killed" "$(broken '' 'kill -KILL $$' true)"
scene "a rank fails, and the others are stopped" "$(broken -K 'exit 3' 'sleep 600' | grep State)"
scene "the program is missing" "$(
  srun -Q -n2 /no/such/program 2>/dev/null
  echo "exit $?"
)"
scene "the script crashes" "$(ended "$(batch -o /dev/null --wrap 'kill -SEGV $$')")"

scene "the output's folder cannot exist" "$(ended "$(batch -o bytes/out --wrap true)" | grep State)"
scene "the input is missing" "$(ended "$(batch -o /dev/null -i missing --wrap true)" | grep State)"
mkdir gone
scene "the current folder is deleted" \
  "$(cd gone && rmdir ../gone && { sbatch --wrap true 2>/dev/null || echo refused; })"

first_run() { sacct -D -X -n -P -j "$1" -o State | head -n 1; }
lose_host() { # OPTION: prints the job's fate after its only host is declared down
  local job host
  job=$(batch "$1" -o /dev/null --wrap 'sleep 600')
  await "[ \"\$(squeue -h -j $job -o %T)\" = RUNNING ]"
  host=$(squeue -h -j "$job" -o %N)
  scontrol update NodeName="$host" State=DOWN Reason=test
  await "! squeue -h -j $job -o %N | grep -qx $host"
  fate "$job" | grep Restarts
  [ -n "$(squeue -h -j "$job" -o %T)" ] || fate "$job" | grep State
  await "first_run $job | grep -qvE 'PENDING|RUNNING'"
  first_run "$job"
  scancel "$job"
}
scene "a host goes down" "$(lose_host --comment=restarts)"
scene "a host goes down under --no-requeue" "$(lose_host --no-requeue)"
