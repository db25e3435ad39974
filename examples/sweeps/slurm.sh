#!/bin/sh
#SBATCH --array=1-100
#SBATCH --cpus-per-task=2
#SBATCH --time=3:00:00
part=$SLURM_ARRAY_TASK_ID
target/release/maelstrom-workbench test -w lin-kv --bin target/release/lin-kv --node-count 3 --nemesis kill,partition \
    --seeds 0..1000000 --shard "$part/100" --output "part-$part.jsonl"
