# Checks the licenses, sources and advisories of the dependencies. A new advisory can fail this at any time, so the release
# workflow doesn't call it.
name: dependencies

on:
  pull_request:
    paths: [Cargo.lock, Cargo.toml, deny.toml]
  schedule:
    - cron: "17 5 * * 1"

permissions: {}

jobs:
  deny:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: Install cargo-deny
        run: cargo install --locked cargo-deny
      - name: Check the dependencies
        run: cargo deny check
