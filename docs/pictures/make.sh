#!/usr/bin/env bash
# Makes run.png and night.png from real runs of raft-kv with bugs switched on. Takes a minute or two.
# Needs Chromium and pngquant. Usage: docs/pictures/make.sh [WHITEWATER]
set -euo pipefail
whitewater=$(realpath "$(command -v "${1:-whitewater}")")
pictures=$(realpath "$(dirname "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# Runs Whitewater, which must find a violation.
fails() {
  "$whitewater" "$@" --quiet >/dev/null && code=0 || code=$?
  [ "$code" = 1 ] || { echo "whitewater $* found no violation (exit code $code)" >&2; exit 1; }
}

# Saves the top of a page: shoot PAGE NAME HEIGHT.
shoot() {
  local options=(--headless --disable-gpu --disable-background-networking --disable-component-update)
  options+=(--hide-scrollbars --run-all-compositor-stages-before-draw --virtual-time-budget=2000)
  # Chromium's sandbox does not start as root.
  [ "$(id -u)" != 0 ] || options+=(--no-sandbox)
  chromium "${options[@]}" --user-data-dir=profile --window-size="1180,$3" --screenshot=shot.png "file://$work/$1" 2>/dev/null
  pngquant --force --strip --nofs --output "$pictures/$2.png" 64 shot.png
}

# Runs a night in two shards, with a cell for each workload and its bug: night LABEL WORKLOAD:BUG...
night() {
  local label=$1 cell shard
  shift
  printf 'runs = 4\nrate = 300\nnodes = 3\nreplays = 2\nscenarios = "deposed-leader"\n' >nightly.toml
  for cell; do
    printf '[[cell]]\nworkload = "%s"\nbug = "%s"\n' "${cell%:*}" "${cell#*:}"
  done >>nightly.toml
  for shard in 1 2; do
    "$whitewater" campaign nightly.toml --seed 1 --label "$label" --shard "$shard/2" --store "$label" --quiet >/dev/null || true
  done
}

fails run --bug stale-read --scenarios deposed-leader --nodes 3 --rate 300 --seed 1
shoot runs/*/report.html run 912

night build-41 register:stale-read list-append:write-skew
night build-42 register:stale-read rw-register:lost-update
fails merge build-42 --against build-41
shoot merged/report.html night 912
