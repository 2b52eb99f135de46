# Add to .gitlab-ci.yml, and start it by a pipeline schedule.
# Set the variable WHITEWATER_GIT to the URL of Whitewater's repository.
# A Docker runner needs `privileged = true` for network and disk faults.
.whitewater:
  image: rust:1
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  before_script:
    - export PATH="$PWD/tool/bin:$PATH"

whitewater-install:
  extends: .whitewater
  script:
    - cargo install --locked --git "$WHITEWATER_GIT" --root tool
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
      @CAMPAIGN@ --shards @SHARDS@ --store "shards/$CI_NODE_INDEX"
  artifacts:
    when: always
    expire_in: 7 days
    paths: [shards]

whitewater-merge:
  extends: .whitewater
  needs: [whitewater-install, whitewater-shard]
  script:
    - whitewater merge shards --against last-night --out night --summary night/summary.md
  after_script:
    - install -D night/campaign.json last-night/campaign.json
  cache:
    key: whitewater
    when: always
    paths: [last-night]
  artifacts:
    when: always
    paths: [night]
    reports:
      junit: night/junit.xml
