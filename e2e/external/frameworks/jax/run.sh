#!/bin/bash
# JAX does not look for a cloud TPU.
export JAX_PLATFORMS=cpu TPU_SKIP_MDS_QUERY=1

trap 'cat job.out' EXIT
sbatch --wait --time=8 --output=job.out --nodelist=n1,n2 --nodes=2 --ntasks-per-node=1 \
  --wrap 'srun python total.py'
