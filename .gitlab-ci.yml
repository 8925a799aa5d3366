# Tests each change, builds the packages, and installs them on Linux. A tag v* attaches them to a release.
stages: [check, build, install, release]

default:
  image: debian:bookworm # its gcc lacks C23, so ./bootstrap installs clang-22
  before_script:
    - apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git
    - curl --fail https://mise.run | sh
    - ~/.local/bin/mise install && eval "$(~/.local/bin/mise env --shell bash)"

.for-each-change:
  rules:
    - if: $CI_PIPELINE_SOURCE != "schedule" && $CI_PIPELINE_SOURCE != "merge_request_event"

# Tests that create namespaces are skipped if the runner does not allow them.
check:
  extends: .for-each-change
  stage: check
  timeout: 90 minutes
  variables:
    GIT_DEPTH: "0" # for `make lint`
  script:
    - LOGS=$PWD/ci-logs .ci/run
  artifacts:
    when: on_failure
    paths: [ci-logs]

# GitLab has no schedules in this file. Create one under Build > Pipeline schedules; its pipelines run only the next four jobs.
nightly:
  stage: check
  timeout: 150 minutes
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  script:
    - apt-get install -y --no-install-recommends clang-22 libclang-rt-22-dev llvm-22
    - ./bootstrap tests
    - .ci/nightly --minutes 60 --logs ci-logs
  artifacts:
    when: on_failure
    paths: [ci-logs]

nightly-ring:
  extends: check
  timeout: 150 minutes
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  script:
    - LOGS=$PWD/ci-logs .ci/run --nightly

nightly-deep:
  extends: check
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  script:
    - LOGS=$PWD/ci-logs .ci/run --deep

# The exit code 77 means that the runner does not allow namespaces.
laptop:
  stage: check
  timeout: 60 minutes
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  parallel:
    matrix:
      - SYSTEM: [trixie, sid --venv, sid --clang, trixie --no-sudo]
  script:
    - apt-get install -y --no-install-recommends mmdebstrap
    - .ci/laptop $SYSTEM
  allow_failure:
    exit_codes: 77

packages:
  extends: .for-each-change
  stage: build
  variables:
    PSEUDO_CLUSTER_CROSS: $CI_PROJECT_DIR/cross-cache
  cache:
    key:
      files: [packaging/cross/build, packaging/cross/libraries]
    paths: [cross-cache]
  script:
    - ./bootstrap packages && make release-check
  artifacts:
    paths: [dist]

install:
  extends: .for-each-change
  stage: install
  script:
    - apt-get install -y --no-install-recommends gcc libc6-dev
    - python3 tests/packages/libraries.py --only-packages dist pip npm go maven cargo

release:
  stage: release
  rules:
    - if: $CI_COMMIT_TAG =~ /^v/
  script:
    - >
      curl --fail --request POST "$CI_API_V4_URL/projects/$CI_PROJECT_ID/releases" --header "JOB-TOKEN: $CI_JOB_TOKEN"
      --data "tag_name=$CI_COMMIT_TAG"
      --data "assets[links][][name]=packages"
      --data "assets[links][][url]=$CI_PROJECT_URL/-/jobs/artifacts/$CI_COMMIT_TAG/download?job=packages"
