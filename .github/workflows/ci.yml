# Runs every check on pull requests, on pushes to main, and before a release.
name: ci

on:
  pull_request:
  push:
    # Any other branch is checked by its pull request. The release workflow calls this one for tags.
    branches: [main]
  workflow_call:
    inputs:
      skip-windows:
        type: boolean
        default: false

permissions: {}

# A newer commit cancels the checks of the older one. Those of a release always finish.
concurrency:
  group: ci-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.ref_type != 'tag' }}

env:
  # Each release of Rust adds lints, and a warning fails the build. Raise this in a commit of its own.
  RUSTUP_TOOLCHAIN: "1.95.0"

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      - name: Cache the dependencies and their build
        uses: actions/cache@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        with:
          path: |
            ~/.cargo/registry
            target/debug
          key: cargo-${{ env.RUSTUP_TOOLCHAIN }}-${{ hashFiles('Cargo.lock', 'Cargo.toml') }}
      - name: Install PostgreSQL 14, 16 and 18
        run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends postgresql-common
          sudo /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y
          sudo apt-get install -y --no-install-recommends postgresql-14 postgresql-16 postgresql-18 pgbouncer
      - name: Run the checks
        run: .ci/run full
        env:
          WHIZBANG_PG_BIN: /usr/lib/postgresql/16/bin
          WHIZBANG_PG_BINS: /usr/lib/postgresql/14/bin:/usr/lib/postgresql/18/bin

  windows:
    if: ${{ !inputs.skip-windows }}
    runs-on: windows-2025
    timeout-minutes: 45
    permissions:
      contents: read
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy
      - name: Run Clippy
        run: cargo clippy --locked -- -D warnings
      - name: Build
        run: cargo build --locked
      - name: Run the smoke test
        run: tests/windows/native target/debug/whizbang.exe
