# Tests each change, builds the packages, and runs them on Linux and macOS. A tag v* attaches them to a release.
# The gcc of Debian 12 lacks C23, so ./bootstrap installs clang-22 there.
name: packages
on:
  push:
  pull_request:
permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    container:
      image: debian:bookworm
      options: --privileged # the tests create namespaces
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git sudo
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # for `make lint`
      - uses: jdx/mise-action@v5
      - run: LOGS=$PWD/ci-logs .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: check-logs
          path: ci-logs

  # The README's two commands, as an ordinary user. On Fedora, ./bootstrap only names the packages.
  readme:
    strategy:
      fail-fast: false
      matrix:
        image: ["ubuntu:latest", "fedora:latest"]
    runs-on: ubuntu-latest
    container:
      image: ${{ matrix.image }}
      options: --init # collects the processes of servers that have exited
    steps:
      - if: startsWith(matrix.image, 'ubuntu')
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git sudo
      - if: startsWith(matrix.image, 'fedora')
        run: >
          dnf install -y git sudo util-linux gawk diffutils gcc make autoconf automake pkgconf-pkg-config libevent-devel sqlite-devel
          zlib-devel snappy-devel openssl-devel libgsasl-devel krb5-devel jansson-devel libyaml-devel libedit-devel ncurses-devel
          check-devel tmux patch openssl libarchive-devel python3 python3-devel
      - uses: actions/checkout@v7
      - if: startsWith(matrix.image, 'ubuntu')
        uses: actions/setup-python@v7
        with: {python-version: "3.15"}
      - run: |
          useradd --create-home user && chown -R user .
          echo 'user ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/user
      - run: runuser -u user -- sh -ec './bootstrap up 3; ./pseudo-cluster kill leader; ./bootstrap check'

  build:
    runs-on: ubuntu-latest
    container: debian:bookworm
    env:
      PSEUDO_CLUSTER_CROSS: /var/cache/cross
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git
      - uses: actions/checkout@v7
      - uses: jdx/mise-action@v5
      - uses: actions/cache@v6
        with:
          path: /var/cache/cross
          key: cross-${{ hashFiles('packaging/cross/*') }}
      - run: ./bootstrap packages && make release-check
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: dist

  install:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        machine: [ubuntu-latest, ubuntu-24.04-arm, macos-15-intel, macos-latest]
    runs-on: ${{ matrix.machine }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: dist
      - uses: jdx/mise-action@v5
      - run: python3 tests/packages/libraries.py --only-packages dist pip npm go maven cargo

  macos:
    runs-on: macos-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with: {python-version: "3.15"}
      # Like a user, the job installs only what ./bootstrap names: first for the build, then for the tests.
      - run: |
          ./bootstrap 2>named || cat named
          eval "$(grep -E '^  brew install ' named)"
          ./bootstrap tests quick 2>named || cat named
          eval "$(grep -E '^  brew install ' named)"
          ./bootstrap check
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: macos-logs
          path: |
            *.log
            tests/**/check_*.log

  release:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: [check, install]
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: dist
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes dist/*
        env:
          GH_TOKEN: ${{ github.token }}
