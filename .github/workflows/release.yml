# A tag such as v0.12.0 runs all checks, builds the packages, tests each on the system that built it,
# and publishes them.
name: release

on:
  push:
    tags: ["v*"]
  # A rehearsal, which publishes nothing.
  workflow_dispatch:

permissions: {}

jobs:
  ci:
    uses: ./.github/workflows/ci.yml
    # Windows must not block a release. Its optional build below runs the same smoke test.
    with:
      skip-windows: true
    permissions:
      contents: read

  build:
    needs: ci
    strategy:
      fail-fast: false
      matrix:
        # A program needs the glibc that it was linked against, or a newer one. Building in Ubuntu 22.04 keeps that
        # at 2.35 whatever the runner has. The other builds run without a container.
        include:
          - { runner: ubuntu-24.04, container: "ubuntu:22.04" }
          - { runner: ubuntu-24.04-arm, container: "ubuntu:22.04" }
          - { runner: macos-15, container: "" }
          - { runner: macos-15-intel, container: "", optional: true }
          - { runner: windows-2025, container: "", optional: true }
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container }}
    # If an optional platform fails, the release is published without its packages.
    continue-on-error: ${{ matrix.optional == true }}
    timeout-minutes: 60
    permissions:
      contents: read
    defaults:
      run:
        shell: bash
    steps:
      - name: Install the build tools, rustup and PostgreSQL
        if: runner.os == 'Linux'
        env:
          DEBIAN_FRONTEND: noninteractive
        run: |
          apt-get update
          apt-get install -y --no-install-recommends build-essential ca-certificates curl git libicu70 postgresql zip
          curl --proto '=https' --tlsv1.2 -sSf -o rustup-init.sh https://sh.rustup.rs
          sh rustup-init.sh -y --default-toolchain none --no-modify-path
          rm rustup-init.sh
          echo "$HOME/.cargo/bin" >>"$GITHUB_PATH"
      - name: Install PostgreSQL
        if: matrix.runner == 'macos-15'
        run: brew install postgresql@17
      - name: Skip the demo, because Homebrew has no bottles of PostgreSQL for Intel
        if: matrix.runner == 'macos-15-intel'
        run: echo WHIZBANG_CHECK_WITHOUT_DEMO=1 >>"$GITHUB_ENV"
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: Install Rust
        run: |
          rustup toolchain install stable --profile minimal
          rustup default stable
      - name: Compare the tag with the version
        if: github.event_name == 'push'
        run: test "v$(cargo pkgid | sed 's/.*[#@]//')" = "$GITHUB_REF_NAME"
      - name: Install cargo-deb
        if: runner.os == 'Linux'
        run: cargo install cargo-deb --version 3.8.0 --locked
      - name: Link the C runtime statically, so that users need no redistributable
        if: runner.os == 'Windows'
        run: echo 'RUSTFLAGS=-C target-feature=+crt-static' >>"$GITHUB_ENV"
      - name: Install the .NET 10 SDK
        run: |
          if [ "$RUNNER_OS" = Windows ]; then
            dotnet --list-sdks | grep '^10\.'
          else
            curl --proto '=https' --tlsv1.2 -sSfL -o "$RUNNER_TEMP/dotnet-install.sh" https://dot.net/v1/dotnet-install.sh
            bash "$RUNNER_TEMP/dotnet-install.sh" --channel 10.0 --install-dir "$RUNNER_TEMP/dotnet"
            echo "$RUNNER_TEMP/dotnet" >>"$GITHUB_PATH"
          fi
      - name: Build the packages
        run: packaging/build
      - name: Try the packages
        run: |
          # The check would skip the .NET tool if the SDK did not work.
          dotnet --version
          packaging/check
      - name: Run the smoke test
        if: runner.os == 'Windows'
        run: tests/windows/native target/release/whizbang.exe
      - name: Remove the duplicate of the package that lists the platforms
        if: matrix.runner != 'ubuntu-24.04'
        run: rm target/packages/whizbang-ops.[0-9]*
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with:
          name: ${{ matrix.runner }}
          path: target/packages/
          if-no-files-found: error

  publish:
    if: github.event_name == 'push'
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with:
          path: packages
          merge-multiple: true
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes packages/*
