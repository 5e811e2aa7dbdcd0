# The same commands that people type; see CONTRIBUTING.md.
name: CI
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  build:  # each file by itself; the other jobs use unity builds
    runs-on: ubuntu-latest
    container: rust:1.100-bookworm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends git make python3
      - run: scripts/setup --unit
      - run: export PATH=$PWD/build/toolchain:$PATH && cmake --preset dev && cmake --build build/dev

  newcomer:  # an ordinary user with sudo, on the systems that docs/start/install.md names
    strategy:
      fail-fast: false
      matrix:
        include:
          - {machine: ubuntu-latest, image: "debian:12"}
          - {machine: ubuntu-latest, image: "debian:13"}
          - {machine: ubuntu-latest, image: "ubuntu:24.04"}
          - {machine: ubuntu-24.04-arm, image: "debian:13"}
    runs-on: ${{ matrix.machine }}
    container: ${{ matrix.image }}
    timeout-minutes: 60
    steps:
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates git make sudo
      - uses: actions/checkout@v5
      - run: |
          useradd --create-home newcomer && chown -R newcomer .
          echo 'newcomer ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/newcomer
      - run: sudo --set-home --user newcomer make test

  test:
    runs-on: ubuntu-latest
    container:
      image: rust:1.100-bookworm
      options: --privileged  # tests mount file systems, make namespaces and use ptrace
    env:
      GRAFT_NO_SKIPS: 1
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0  # for the commit in .ci/passed-commit
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/setup-go@v6
        with:
          go-version-file: examples/go/go.mod
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends git make python3
      - name: Install Java and Maven, which are too old in Debian
        run: |
          scripts/conda-install /opt/java openjdk=25 maven
          ln -s /opt/java/bin/java /opt/java/bin/mvn /usr/local/bin
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: git clone --depth 1 https://github.com/opencypher/openCypher /tmp/openCypher
      - run: GRAFT_TCK=/tmp/openCypher/tck .ci/run
      - run: make test-slow-here

  sanitizers:
    runs-on: ubuntu-latest
    container: rust:1.100-bookworm
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        sanitizer: [asan, tsan]
    steps:
      - uses: actions/checkout@v5
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends git make python3
      - run: make setup && PATH=$PWD/build/toolchain:$PATH scripts/run-sanitizers ${{ matrix.sanitizer }}
