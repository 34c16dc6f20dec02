#!/bin/bash
# Shows: stages that follow one another; each submits the next one, which waits for its success.
# Prints: stage 3 after prepare solve
#SBATCH --job-name=chain
#SBATCH --time=00:05:00
#SBATCH --output=chain-%j.out

stages=(prepare solve report)
stage=${1:-1}
echo "stage $stage after $(cat done.txt 2> /dev/null | xargs)"
if [ "$stage" -lt "${#stages[@]}" ]; then
  next=$(sbatch --parsable --dependency=afterok:"$SLURM_JOB_ID" chain.sh $((stage + 1)))
  echo "next: job $next"
fi
echo "${stages[stage - 1]}" >> done.txt
