name: Whitewater
description: Run a chaos campaign or regression plans against a cluster, and post the summary
branding: { icon: activity, color: blue }

inputs:
  campaign:
    description: The arguments of `whitewater campaign`, without --store and --summary
  regress:
    description: The arguments of `whitewater regress`, without --store
  require:
    description: The faults that the runner must be able to inject, separated by commas; empty to skip the check
    default: partition
  artifact:
    description: The name of the artifact that holds the runs; empty to upload none
    default: whitewater
  releases:
    description: The address of Whitewater's releases; by default, those of the action's repository

outputs:
  exit-code:
    description: Whitewater's exit code
    value: ${{ steps.test.outputs.exit-code }}
  store:
    description: The directory of the runs
    value: ${{ steps.test.outputs.store }}

runs:
  using: composite
  steps:
    - id: source
      name: Identify the version
      shell: bash
      env:
        REVISION: ${{ github.action_ref }}
        RELEASES: ${{ inputs.releases || format('{0}/{1}/releases/download', github.server_url, github.action_repository) }}
      # The key is taken from the files, because a branch or a tag can move. A binary that is built here needs this C library.
      run: |
        [ "$RUNNER_OS" = Linux ] || { echo "::error::Whitewater starts clusters only on Linux. Use a Linux runner."; exit 4; }
        cd "$GITHUB_ACTION_PATH"
        key=$(find . \( -path ./.git -o -path ./target \) -prune -o -type f -exec sha256sum {} + | sort | sha256sum | cut -c1-16)
        key=$key-$RUNNER_ARCH-$(getconf GNU_LIBC_VERSION | tr -d ' ')
        printf '%s\n' "key=$key" "root=$RUNNER_TEMP/whitewater-$key" "revision=$REVISION" "releases=$RELEASES" >>"$GITHUB_OUTPUT"
        echo "$RUNNER_TEMP/whitewater-$key/bin" >>"$GITHUB_PATH"
    - id: cache
      uses: actions/cache/restore@v5
      with:
        path: ${{ steps.source.outputs.root }}
        key: tool-whitewater-${{ steps.source.outputs.key }}
    - name: Install
      if: steps.cache.outputs.cache-hit != 'true'
      shell: bash
      env:
        ROOT: ${{ steps.source.outputs.root }}
        REVISION: ${{ steps.source.outputs.revision }}
        WHITEWATER_RELEASES: ${{ steps.source.outputs.releases }}
      run: '"$GITHUB_ACTION_PATH/release/install-revision" "$ROOT" "$REVISION"'
    # Now, because a job that finds a bug fails, and would save nothing at its end.
    - if: steps.cache.outputs.cache-hit != 'true'
      uses: actions/cache/save@v5
      with:
        path: ${{ steps.source.outputs.root }}
        key: tool-whitewater-${{ steps.source.outputs.key }}
    # The settings of a self-hosted runner outlive the job, so they are left to its owner.
    - name: Allow user namespaces
      if: runner.environment == 'github-hosted' && !job.container.id
      shell: bash
      run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
    - id: test
      name: Test
      shell: bash
      env:
        CAMPAIGN: ${{ inputs.campaign }}
        REGRESS: ${{ inputs.regress }}
        REQUIRE: ${{ inputs.require }}
      run: '"$GITHUB_ACTION_PATH/release/action"'
    - if: always() && inputs.artifact && steps.test.outputs.archive
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: ${{ steps.test.outputs.archive }}
