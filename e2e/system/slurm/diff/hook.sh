#!/bin/sh
# The prolog and epilog of the generated cases. It saves its variables for observe.py, and never
# fails, because that would drain the host for the later cases.
/usr/bin/env >"$SLURM_JOB_WORK_DIR/../hooks/$SLURM_SCRIPT_CONTEXT.$SLURMD_NODENAME.$$"
exit 0
