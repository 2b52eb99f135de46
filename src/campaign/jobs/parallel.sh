#!/bin/sh
# Runs a Whitewater campaign in @SHARDS@ shards on this machine with GNU parallel, and merges them.
# To resume a night, pass its seed as the argument.
seed=${1:-$(date +%s)}
night=@STORE@/night-$seed
seq @SHARDS@ | parallel --jobs @SHARDS@ --line-buffer --quote \
  @CAMPAIGN@ --shard {}/@SHARDS@ --store "$night/shards"
exec whitewater merge "$night/shards" --out "$night/merged"
