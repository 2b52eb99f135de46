# shellcheck shell=bash
# What .ci/quick, .ci/run and .ci/full begin with: settings, a scratch folder, and the summary at their end.
export CARGO_TERM_COLOR=never
# After a small change, this saves most of the build. Set it to 0 where `target` is not kept.
export CARGO_INCREMENTAL=${CARGO_INCREMENTAL:-1}
# A test with a cluster waits more than half of the time.
export RUST_TEST_THREADS=${RUST_TEST_THREADS:-$((2 * $(nproc)))}
# The tests' campaigns find bugs on purpose. They must not annotate the job.
unset GITHUB_ACTIONS
# The tests start hundreds of Python nodes, and a version manager's shim takes ten times as long to start as Python.
if command -v python3 >/dev/null; then
  PATH=$(dirname "$(command -v cargo)"):$(python3 -c 'import os, sys; print(os.path.dirname(sys.executable))'):$PATH
fi

# Ordinary users read the folder, and their tests append to the log.
area=$(mktemp -d)
chmod 755 "$area"
export WHITEWATER_SKIP_LOG=$area/skips
install -m 666 /dev/null "$WHITEWATER_SKIP_LOG"
mkdir -p target/ci

step='' step_began_s=0 step_times='' background=''

# Begins a step, and notes the seconds of the one before.
say() {
  [ -z "$step" ] || step_times+=$(printf '%6d s  %s' $((SECONDS - step_began_s)) "$step")$'\n'
  step=$1 step_began_s=$SECONDS
  printf '\n== %s (%ss) ==\n' "$step" "$SECONDS"
}

# Usage: skip LACKING STEP WHY. It is for a step what tests/skips is for a test.
skip() { printf '%s\t%s\t%s\n' "$@" >>"$WHITEWATER_SKIP_LOG"; }

# Usage: in_background FOLDER COMMAND...
# Work that only computes gets the time that the tests leave, in a process group of its own. It builds in target/FOLDER, so
# that it never holds the lock that the tests need.
in_background() {
  set -m
  CARGO_TARGET_DIR=$PWD/target/$1 nice -n 19 "${@:2}" >"$area/background.log" 2>&1 </dev/null &
  background=$!
  set +m
}

await_background() {
  local status=0
  wait "$background" || status=$?
  background=
  cat "$area/background.log"
  return "$status"
}

# Usage: marked_tests MARK. Fills `marked` with the tests that the last `cargo test` of .ci/run ignored for that reason.
marked_tests() {
  mapfile -t marked < <(sed -n "s/^test \(\S*\) \.\.\. ignored, $1\$/\1/p" target/ci/tests.log)
  # Output in another form must not pass for a run of them.
  if [ "${#marked[@]}" -lt "$(git grep -h "^ *#\[ignore = \"$1\"\]" -- '*.rs' | wc -l)" ]; then
    echo "the output of cargo test names only ${#marked[@]} of the tests marked \"$1\"" >&2
    exit 1
  fi
}

# Set by a script that has installed what the tests need: the file that lists what its machine may still lack.
may_lack=

finish() {
  local status=$?
  [ -z "$background" ] || kill -- "-$background" 2>/dev/null || true
  say "summary"
  printf '%s%6d s  in all\n\n' "$step_times" "$SECONDS"
  .ci/skips "$WHITEWATER_SKIP_LOG" ${may_lack:+"$may_lack"} || status=1
  rm -rf "$area"
  exit "$status"
}
trap finish EXIT
