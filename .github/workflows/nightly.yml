# The checks that are too dear for every submission: see tests/README.md.
name: Nightly
on:
  schedule:
    - cron: "43 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  deep:
    runs-on: ubuntu-latest
    container:
      image: rust:1.100-bookworm
      options: --privileged  # tests mount file systems, make namespaces and use ptrace
    env:
      GRAFT_NO_SKIPS: 1
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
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
      - run: GRAFT_TCK=/tmp/openCypher/tck make deep
