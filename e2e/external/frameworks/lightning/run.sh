#!/bin/bash
trap 'cat job.out' EXIT
sbatch --wait --time=8 --output=job.out --nodelist=n1,n2 --nodes=2 --ntasks-per-node=1 \
  --wrap 'srun python train.py'
