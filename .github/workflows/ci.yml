name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      full:
        description: Run .ci/full
        type: boolean

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ (inputs.full || github.event.schedule) && 330 || 90 }}
    # The scripts install Debian's packages. The tests make namespaces, cgroups and FUSE mounts.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init
    env:
      # A checkout gives every file a new time, and the cache keeps only the first build of a lock file.
      CARGO_INCREMENTAL: "0"
      SCRIPT: ${{ (inputs.full || github.event.schedule) && 'full' || 'run' }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v7
        with:
          go-version-file: adapters/go/go.mod
          cache: false
      # Debian's are too old, and the builds of actions/setup-python are for Ubuntu.
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/toolchains /opt/toolchains python3 node java cc && echo /opt/toolchains/bin >>"$GITHUB_PATH"
      - run: rustup component add clippy rustfmt
      - run: rustup target add aarch64-unknown-linux-gnu
      - uses: actions/cache@v5
        with:
          path: |
            /usr/local/cargo/registry/cache
            /usr/local/cargo/registry/index
            ~/go/pkg/mod
            target/debug
            target/lint
            target/linters
            target/mdbook
            target/rafts
          key: build-rust-1.100-${{ hashFiles('**/Cargo.lock', '**/go.sum', 'Cargo.toml', '.ci/lint*') }}
          restore-keys: build-rust-1.100-
      - run: .ci/"$SCRIPT"
