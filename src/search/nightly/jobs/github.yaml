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
jobs:
  install:
    runs-on: ubuntu-24.04
    env:
      WHITEWATER_REVISION: "@REVISION@"
    steps:
      - uses: actions/cache@v4
        with: { path: tool, key: "tool-whitewater-${{ env.WHITEWATER_REVISION }}-${{ runner.arch }}" }
      - name: Install
        env:
          WHITEWATER_GIT: ${{ vars.WHITEWATER_GIT }}
          WHITEWATER_RELEASES: ${{ vars.WHITEWATER_RELEASES }}
        run: |
          if [ ! -x tool/bin/whitewater ]; then
            source=$(mktemp -d)
            git -C "$source" init --quiet
            git -C "$source" fetch --quiet --depth 1 "${WHITEWATER_GIT:?set it to the URL of the Whitewater repository}" "$WHITEWATER_REVISION"
            git -C "$source" checkout --quiet FETCH_HEAD
            "$source/release/install-revision" tool "$WHITEWATER_REVISION"
          fi
      - uses: actions/upload-artifact@v4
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
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: { name: tool, path: tool }
      - run: chmod +x tool/whitewater && echo "$PWD/tool" >>"$GITHUB_PATH"
      # Ubuntu 24.04 refuses user namespaces, and with them network and disk faults.
      # Other runners may lack the setting or sudo. `whitewater doctor` stops the job if that matters.
      - run: sudo --non-interactive sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0 || true
      - uses: actions/cache/restore@v4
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
      - run: tar czf shard.tar.gz shard
        if: always()
      - uses: actions/upload-artifact@v4
        if: always()
        with: { name: "shard-${{ matrix.shard }}", path: shard.tar.gz, retention-days: 7, overwrite: true }
  merge:
    needs: shard
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/download-artifact@v4
      - run: chmod +x tool/whitewater && echo "$PWD/tool" >>"$GITHUB_PATH"
      - uses: actions/cache/restore@v4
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
          whitewater merge shard-* --against last-night --out "merged-$GITHUB_RUN_ATTEMPT" --summary "$GITHUB_STEP_SUMMARY"
      - run: cp "merged-$GITHUB_RUN_ATTEMPT/campaign.json" "last-night/run-$GITHUB_RUN_ID"
        if: always()
      - uses: actions/cache/save@v4
        if: always()
        with: { path: last-night, key: "whitewater-${{ github.workflow_ref }}-${{ github.run_id }}-${{ github.run_attempt }}" }
      - uses: actions/upload-artifact@v4
        if: always()
        with: { name: "merged-${{ github.run_attempt }}", path: "merged-${{ github.run_attempt }}" }
