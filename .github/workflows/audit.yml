# Checks the locked dependencies that ship in the programs against the published advisories. The C and C++ libraries come
# from the distribution, which tracks their advisories.
name: Dependency audit
on:
  push:
    branches: [main]
  pull_request:
    paths: ["**/Cargo.lock", web/package-lock.json, .github/workflows/audit.yml]
  schedule:
    - cron: "17 5 * * 1"  # advisories also appear while the code stands still

permissions:
  contents: read

jobs:
  crates:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - run: cargo install --locked cargo-audit
      # docs/internals/adr/0004-raft-library-and-border.md says why this advisory of protobuf cannot be reached.
      - run: git ls-files '*Cargo.lock' | xargs -n 1 cargo audit --ignore RUSTSEC-2024-0437 --file

  page:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm audit --package-lock-only --omit=dev
        working-directory: web
