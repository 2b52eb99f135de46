#!/usr/bin/env bash
# Makes the pictures from real runs with bugs switched on. Takes a few minutes.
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

# Runs a night with a cell for each workload and its bug, if any: night LABEL EARLIER WORKLOAD:[BUG]...
night() {
  local label=$1 earlier=$2 cell
  shift 2
  printf 'runs = 6\nrate = 300\nnodes = 3\nscenarios = "deposed-leader"\n' >nightly.toml
  for cell; do
    printf '[[cell]]\nworkload = "%s"\n' "${cell%:*}"
    [ -z "${cell#*:}" ] || printf 'bug = "%s"\n' "${cell#*:}"
  done >>nightly.toml
  fails campaign nightly.toml --seed 1 --jobs 4 --label "$label" --store "$label" --against "$earlier"
}

"$pictures/../../examples/small-raft/raft.py" --level 3 --bug vote-by-term >trace.jsonl
fails check --raft-trace trace.jsonl --report raft.html
shoot raft.html raft 740

fails run --bug stale-read --scenarios deposed-leader --nodes 3 --rate 300 --seed 1
shoot runs/*/report.html run 960

night build-41 build-40 register:stale-read list-append:write-skew kv:
night build-42 build-41 register:stale-read list-append: kv:quorum-minus-one
fails merge build-42
shoot merged/report.html night 1022
