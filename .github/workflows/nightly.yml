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
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends git make python3
      - run: make deep
