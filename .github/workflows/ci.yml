# Runs every check on pull requests, on pushes to a branch, and before a release.
name: ci

on:
  pull_request:
  push:
    # The release workflow calls this one for tags.
    branches: ["**"]
  workflow_call:

permissions: {}

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: Install Rust
        run: rustup toolchain install stable --profile minimal --component clippy,rustfmt
      - name: Install PostgreSQL 14, 16 and 18
        run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends postgresql-common
          sudo /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y
          sudo apt-get install -y --no-install-recommends postgresql-14 postgresql-16 postgresql-18 pgbouncer
      - name: Run all checks
        run: .ci/run
        env:
          WHIZBANG_PG_BIN: /usr/lib/postgresql/16/bin
          WHIZBANG_PG_BINS: /usr/lib/postgresql/14/bin:/usr/lib/postgresql/18/bin
