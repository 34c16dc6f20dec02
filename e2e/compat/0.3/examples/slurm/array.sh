#!/bin/bash
# Shows: one task for each line of a file, two at a time.
# Prints: task 1 works on apples
# Prints: task 4 works on dates
#SBATCH --job-name=array
#SBATCH --array=1-4%2
#SBATCH --output=array_%A_%a.out
#SBATCH --error=array_%A_%a.err
#SBATCH --ntasks=1
#SBATCH --time=00:05:00
#SBATCH --mem=100M

printf '%s\n' apples bananas cherries dates > "list_$SLURM_ARRAY_TASK_ID.txt"
item=$(sed -n "${SLURM_ARRAY_TASK_ID}p" "list_$SLURM_ARRAY_TASK_ID.txt")
echo "task $SLURM_ARRAY_TASK_ID works on $item"
