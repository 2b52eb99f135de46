name: CI

on:
  push:
    branches: [main]
  pull_request:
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
    timeout-minutes: 90
    # The scripts install Debian's packages. The tests make namespaces, cgroups and FUSE mounts.
    container:
      image: rust:1.95-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Debian's Go is too old for the current Raft libraries.
      - uses: actions/setup-go@v5
        with:
          go-version-file: examples/rafts/etcd-raft/go.mod
          cache: false
      - run: rustup component add clippy rustfmt
      - run: rustup target add aarch64-unknown-linux-gnu
      - run: .ci/run
        if: ${{ !inputs.full }}
      - run: .ci/full
        if: ${{ inputs.full }}
