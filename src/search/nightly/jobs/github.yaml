# Save as .github/workflows/whitewater.yml.
# Set the repository variable WHITEWATER_GIT to the URL of Whitewater's repository.
# It runs Whitewater @VERSION@, pinned to the revision that wrote this file. To upgrade, change WHITEWATER_REVISION.
# If that is a release, set the variable WHITEWATER_RELEASES to the address of the releases to download it instead of building it.
@CREDENTIALS@name: whitewater
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  WHITEWATER_REVISION: "@REVISION@"
jobs:
  install:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/cache@v5
        with: { path: tool, key: "tool-whitewater-${{ env.WHITEWATER_REVISION }}-${{ runner.arch }}" }
      - &install
        name: Install
        env:
          WHITEWATER_GIT: ${{ vars.WHITEWATER_GIT }}
          WHITEWATER_RELEASES: ${{ vars.WHITEWATER_RELEASES }}
        run: |
          tool/bin/whitewater --version >/dev/null 2>&1 || (
            rm -f tool/bin/whitewater
            source=$(mktemp -d)
            trap 'rm -rf "$source"' EXIT
            git -C "$source" init --quiet
            git -C "$source" fetch --quiet --depth 1 "${WHITEWATER_GIT:?set it to the URL of the Whitewater repository}" "$WHITEWATER_REVISION"
            git -C "$source" checkout --quiet FETCH_HEAD
            "$source/release/install-revision" tool "$WHITEWATER_REVISION"
          )
      - uses: actions/upload-artifact@v7
        with: { name: tool, path: tool/bin/whitewater, overwrite: true }
  shard:
    needs: install
    runs-on: @RUNNER@
    timeout-minutes: @MINUTES@
    strategy:
      fail-fast: false
      matrix:
        shard: @INDEXES@
    env:
      WHITEWATER_SHARD: ${{ matrix.shard }}/@SHARDS@
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: { name: tool, path: tool/bin }
      # A runner with another processor or an older C library installs a binary of its own, and caches it for runners like it.
      - id: tool
        name: Try the binary
        run: |
          chmod +x tool/bin/whitewater
          echo "$PWD/tool/bin" >>"$GITHUB_PATH"
          tool/bin/whitewater --version || echo "platform=$RUNNER_ARCH-$(getconf GNU_LIBC_VERSION | tr -d ' ')" >>"$GITHUB_OUTPUT"
      - uses: actions/cache@v5
        if: steps.tool.outputs.platform
        with: { path: tool/bin/whitewater, key: "tool-whitewater-${{ env.WHITEWATER_REVISION }}-${{ steps.tool.outputs.platform }}" }
      - *install
      # Ubuntu 24.04 refuses user namespaces, and with them network and disk faults.
      # The settings of a self-hosted runner outlive the job, so they are left to its owner.
      # A container may lack sudo. `whitewater doctor` stops the job if that matters.
      - run: sudo --non-interactive sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0 || true
        if: runner.environment == 'github-hosted'
      - uses: actions/cache/restore@v5
        with: { path: last-night, key: "whitewater-${{ github.workflow_ref }}-${{ github.run_id }}-0", restore-keys: "whitewater-${{ github.workflow_ref }}-" }
      # Build or install the system under test here.
      - name: Campaign
        # The merge decides.
        continue-on-error: true
        run: |
          export seed=$GITHUB_RUN_ID
          mkdir -p last-night
          find last-night -name 'run-*' ! -name "run-$GITHUB_RUN_ID" -exec mv {} last-night/campaign.json ';'
          @DOCTOR@@CAMPAIGN@ --store shard
      # Each run lists its files that have a secret.
      - run: |
          find shard -name withheld.txt -exec awk '{ print substr(FILENAME, 1, length(FILENAME) - 12) $0 }' {} + >withheld
          tar czf shard.tar.gz --anchored -X withheld shard
        if: always()
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: "shard-${{ matrix.shard }}", path: shard.tar.gz, retention-days: 7, overwrite: true }
  merge:
    needs: shard
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/download-artifact@v8
        with: { name: tool, path: tool }
      - run: chmod +x tool/whitewater && echo "$PWD/tool" >>"$GITHUB_PATH"
      # A damaged shard must not hide the others. The merge reports it.
      - uses: actions/download-artifact@v8
        with: { pattern: "shard-*", path: shards, digest-mismatch: warn }
      - uses: actions/cache/restore@v5
        with:
          path: last-night
          key: whitewater-${{ github.workflow_ref }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: |
            whitewater-${{ github.workflow_ref }}-${{ github.run_id }}-
            whitewater-${{ github.workflow_ref }}-
      - name: Merge
        run: |
          # Only another run's result is last night's. A re-run is not compared with itself.
          mkdir -p last-night
          find last-night -name 'run-*' ! -name "run-$GITHUB_RUN_ID" -exec mv {} last-night/campaign.json ';'
          whitewater merge shards --against last-night --out "merged-$GITHUB_RUN_ATTEMPT" --summary "$GITHUB_STEP_SUMMARY"
      - run: cp "merged-$GITHUB_RUN_ATTEMPT/campaign.json" "last-night/run-$GITHUB_RUN_ID"
        if: always()
      - uses: actions/cache/save@v5
        if: always()
        with: { path: last-night, key: "whitewater-${{ github.workflow_ref }}-${{ github.run_id }}-${{ github.run_attempt }}" }
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: "merged-${{ github.run_attempt }}", path: "merged-${{ github.run_attempt }}" }
