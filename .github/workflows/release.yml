name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    # The trials make namespaces and FUSE mounts.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init
    env:
      WHITEWATER_RELEASES: ${{ vars.WHITEWATER_RELEASES || format('{0}/{1}/releases/download', github.server_url, github.repository) }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Debian's Python is too old, and the builds of actions/setup-python are for Ubuntu.
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/toolchains /opt/toolchains python3 && echo /opt/toolchains/bin >>"$GITHUB_PATH"
      - run: rustup target add aarch64-unknown-linux-gnu
      - run: apt-get update && apt-get install -y --no-install-recommends cpio debootstrap procps qemu-system-arm
      - run: release/build target/out --tag "$GITHUB_REF_NAME"
      - name: Install from the source packages
        run: .ci/package target/installed
      - name: Allow user namespaces, which Ubuntu's kernel restricts
        run: sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      - run: release/try target/out
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: target/out
          if-no-files-found: error

  # A job of its own, so that no dependency's build script runs with the right to write.
  publish:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: out
      - run: gh release create "$GITHUB_REF_NAME" out/* --verify-tag --notes "CHANGELOG.md lists the changes."
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
