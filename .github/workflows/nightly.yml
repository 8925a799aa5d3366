# Searches for defects with new seeds each night, runs the expensive checks, and follows the README on older and newer systems.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  nightly:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    container:
      image: debian:bookworm
      options: --privileged # the tests create namespaces
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git clang-22 libclang-rt-22-dev llvm-22
      - uses: actions/checkout@v7
      - uses: jdx/mise-action@v5
      - run: ./bootstrap tests
      - run: .ci/nightly --minutes 60 --logs ci-logs
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: nightly-logs
          path: ci-logs

  checks:
    strategy:
      fail-fast: false
      matrix:
        option: [--nightly, --deep]
    runs-on: ubuntu-latest
    timeout-minutes: 150
    container:
      image: debian:bookworm
      options: --privileged # the tests create namespaces
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git sudo
      - uses: actions/checkout@v7
      - uses: jdx/mise-action@v5
      - run: LOGS=$PWD/ci-logs .ci/run ${{ matrix.option }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs${{ matrix.option }}
          path: ci-logs

  laptop:
    strategy:
      fail-fast: false
      matrix:
        system: [trixie, sid --venv, sid --clang, trixie --no-sudo]
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      image: debian:trixie
      options: --privileged # .ci/laptop creates namespaces
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git mmdebstrap
      - uses: actions/checkout@v7
      - uses: jdx/mise-action@v5
        with:
          install_args: python
      - run: .ci/laptop ${{ matrix.system }}
