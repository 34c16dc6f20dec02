#!/bin/bash
# Shows: ranks that have threads each, on several hosts.
# Prints: 4 ranks with 3 threads each
#SBATCH --job-name=hybrid --output=hybrid.out
#SBATCH --nodes=2 --ntasks=4 --cpus-per-task=3
#SBATCH --time=5:00
#SBATCH --hint=nomultithread

export OMP_NUM_THREADS=${SLURM_CPUS_PER_TASK:-1}
srun --cpu-bind=cores bash -c 'echo "threads $OMP_NUM_THREADS"' | sort | uniq -c |
  awk '{ print $1 " ranks with " $3 " threads each" }'
