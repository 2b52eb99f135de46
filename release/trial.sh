#!/bin/sh
# What a new user does with the archive in /release. release/try runs this in a bare system, as an ordinary user.
set -eu

# Usage: expect EXIT_CODE PATTERN ARGUMENT...
expect() {
  wanted=$1 pattern=$2 status=0
  shift 2
  echo "-- whitewater $*"
  ./whitewater "$@" >output 2>&1 || status=$?
  cat output
  if [ "$status" != "$wanted" ] || ! grep -q "$pattern" output; then
    echo "expected exit code $wanted and '$pattern', but got exit code $status and the output above" >&2
    exit 1
  fi
}

echo "$(uname -srm), as $(id -un)"
start_s=$(date +%s)
tar -xzf /release/whitewater-*.tar.gz --strip-components 1

if [ "$(uname -m)" = x86_64 ]; then
  expect 0 '^VALID' run
  echo "-- from the archive to the first verdict: $(($(date +%s) - start_s)) s"
  expect 0 '^VALID' run --faults clock-jump --rate 50 --time 10s --seed 7
  expect 0 '^VALID' run --deterministic --rate 50 --time 10s --seed 7
  expect 0 '2 valid' campaign --runs 2 --nodes 3 --rate 50 --seed 7 --store night
  expect 0 '2 valid' merge night
else
  expect 4 x86-64 run --faults clock-jump
  expect 4 x86-64 run --deterministic
fi

expect 0 '^yes  *sandbox' doctor
# A fault that is named cannot be left out silently. The low rate saves time under emulation.
for faults in partition kill,pause,power-loss; do
  expect 0 '^VALID' run --faults $faults --nodes 3 --rate 50 --time 15s --seed 7
done
expect 1 '^INVALID' run --bug stale-read --scenarios deposed-leader --rate 100 --seed 7
