#!/bin/sh
# Runs a Whitewater campaign in @SHARDS@ shards on this machine with GNU parallel, and merges them.
# To resume a campaign of an unchanged system, pass its seed as the argument.
@PIN@
seed=${1:-$(date +%s)}
night=@STORE@/night-$seed
# In a variable, because parallel reads braces in its arguments as code.
read -r shard <<'END'
@DOCTOR@exec @CAMPAIGN@ --shard "$1/@SHARDS@" --store "$night/shards" --resume
END
export seed night shard
seq @SHARDS@ | parallel --jobs @SHARDS@ --line-buffer --quote sh -c 'eval "$shard"' sh {}
exec whitewater merge "$night/shards" --out "$night/merged"@REPORTS@
