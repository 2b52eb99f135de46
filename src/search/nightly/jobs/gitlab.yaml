# Add to .gitlab-ci.yml, and start it by a pipeline schedule.
# Set the variable WHITEWATER_GIT to the URL of Whitewater's repository.
# It runs Whitewater @VERSION@, pinned to the revision that wrote this file. To upgrade, change WHITEWATER_REVISION.
# If that is a release, set the variable WHITEWATER_RELEASES to the address of the releases to download it instead of building it.
# With runners of your own, name them under `tags` in `.whitewater`: those of GitLab.com end a job after 3 h.
# A Docker runner needs `privileged = true` for the sandbox.
@CREDENTIALS@.whitewater:
  image: rust:1
  variables:
    WHITEWATER_REVISION: "@REVISION@"
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  before_script:
    # In every job, because the binary may come from a runner with another processor or a newer C library.
    - |
      tool/bin/whitewater --version >/dev/null 2>&1 || (
        rm -f tool/bin/whitewater
        source=$(mktemp -d)
        trap 'rm -rf "$source"' EXIT
        git -C "$source" init --quiet
        git -C "$source" fetch --quiet --depth 1 "${WHITEWATER_GIT:?set it to the URL of the Whitewater repository}" "$WHITEWATER_REVISION"
        git -C "$source" checkout --quiet FETCH_HEAD
        "$source/release/install-revision" tool "$WHITEWATER_REVISION"
      )
    - export PATH="$PWD/tool/bin:$PATH"

whitewater-install:
  extends: .whitewater
  script:
    - whitewater --version
  cache:
    key: tool-whitewater-$WHITEWATER_REVISION
    paths: [tool]
  artifacts:
    paths: [tool]

whitewater-shard:
  extends: .whitewater
  needs: [whitewater-install]
  parallel: @SHARDS@
  timeout: @MINUTES@ minutes
  # The merge decides.
  allow_failure: true
  script:
    # Build or install the system under test here.
    - |
      seed=$CI_PIPELINE_ID
      mkdir -p last-night
      find last-night -name 'run-*' ! -name "run-$CI_PIPELINE_ID" -exec mv {} last-night/campaign.json ';'
      @DOCTOR@@CAMPAIGN@ --shards @SHARDS@ --store "shards/$CI_NODE_INDEX"
  after_script:
    # Each run lists its files that have a secret.
    - |
      find shards -name withheld.txt -exec awk '{ print substr(FILENAME, 1, length(FILENAME) - 12) $0 }' {} + >withheld
      while read -r files; do find shards -type f -path "$files" -delete; done <withheld
  cache:
    key: whitewater
    policy: pull
    paths: [last-night]
  artifacts:
    when: always
    expire_in: 7 days
    paths: [shards]

whitewater-merge:
  extends: .whitewater
  needs: [whitewater-install, whitewater-shard]
  script:
    # Only another pipeline's result is last night's. A retry is not compared with itself.
    - mkdir -p last-night
    - find last-night -name 'run-*' ! -name "run-$CI_PIPELINE_ID" -exec mv {} last-night/campaign.json ';'
    - whitewater merge shards --against last-night --out night --summary night/summary.md
  after_script:
    - cp night/campaign.json "last-night/run-$CI_PIPELINE_ID"
  cache:
    key: whitewater
    when: always
    paths: [last-night]
  artifacts:
    when: always
    paths: [night]
    reports:
      junit: night/junit.xml
