#!/bin/sh
# Runs a Whitewater campaign in @SHARDS@ shards. Submit it with sbatch from a shared directory.
# A requeued shard resumes, so the system must not change meanwhile.
# Afterwards: whitewater merge @STORE@/night-JOBID@REPORTS@
#SBATCH --job-name=whitewater
#SBATCH --array=1-@SHARDS@
#SBATCH --cpus-per-task=2
#SBATCH --time=@MINUTES@
#SBATCH --requeue
@PIN@
seed=$SLURM_ARRAY_JOB_ID
@DOCTOR@exec @CAMPAIGN@ --shards @SHARDS@ --store @STORE@/night-"$seed" --resume
