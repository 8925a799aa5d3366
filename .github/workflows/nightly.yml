# Searches for defects with new seeds each night.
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
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git clang libclang-rt-dev llvm
      - uses: actions/checkout@v4
      - run: ./bootstrap tests
      - run: .ci/nightly --minutes 60 --logs ci-logs
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: nightly-logs
          path: ci-logs
