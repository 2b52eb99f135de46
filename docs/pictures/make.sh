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

# Saves the top of a page with its first sections, whole: shoot PAGE NAME SECTIONS.
shoot() {
  local options=(--headless --disable-gpu --disable-background-networking --disable-component-update)
  options+=(--hide-scrollbars --run-all-compositor-stages-before-draw --virtual-time-budget=2000)
  # Chromium's sandbox does not start as root.
  [ "$(id -u)" != 0 ] || options+=(--no-sandbox)
  options+=(--user-data-dir=profile "file://$work/page.html")
  # The page's security policy would forbid the script that measures it.
  sed 's/Content-Security-Policy//' "$1" >page.html
  echo "<script>onload = () => document.title = document.querySelectorAll('h2')[$3].offsetTop - 8</script>" >>page.html
  height=$(chromium --window-size=1180,2000 --dump-dom "${options[@]}" 2>/dev/null | grep -oPm1 '(?<=<title>)\d+(?=</title>)')
  chromium --window-size="1180,$height" --screenshot=shot.png "${options[@]}" 2>/dev/null
  pngquant --force --strip --nofs --output "$pictures/$2.png" 64 shot.png
}

# Runs a night with a cell for each workload and its bug, if any: night LABEL EARLIER WORKLOAD:[BUG]...
night() {
  local label=$1 earlier=$2 cell
  shift 2
  printf 'time = "4m"\nfaults = "partition"\nrate = 100\nnodes = 3\nscenarios = "deposed-leader"\n' >nightly.toml
  for cell; do
    printf '[[cell]]\nworkload = "%s"\n' "${cell%:*}"
    [ -z "${cell#*:}" ] || printf 'bug = "%s"\n' "${cell#*:}"
  done >>nightly.toml
  fails campaign nightly.toml --seed 1 --jobs 4 --label "$label" --store "$label" --against "$earlier"
}

"$pictures/../../examples/small-raft/raft.py" --level 3 --bug vote-by-term >trace.jsonl
fails check --raft-trace trace.jsonl --report raft.html
shoot raft.html raft 1

fails run --bug stale-read --scenarios deposed-leader --nodes 3 --rate 300 --seed 1
shoot runs/*/report.html run 1

night build-41 build-40 register:stale-read
night build-42 build-41 register:stale-read set:quorum-minus-one
fails merge build-42
shoot merged/report.html night 0
