#!/bin/bash
trap 'cat job.out' EXIT
sbatch --wait --time=8 --output=job.out job.sh
