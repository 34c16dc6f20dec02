# Builds the packages, the wheel, the image and the chart for a tag. It publishes nothing.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  release:
    name: Release files
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # The image is built in namespaces.
      options: --privileged --init
    steps:
      - name: Install what the checkout and the scripts need
        run: |
          apt-get -qq update
          apt-get -qq install --no-install-recommends ca-certificates curl git python3
          git config --global --add safe.directory "$GITHUB_WORKSPACE"

      - uses: actions/checkout@v5

      # Debian 12's Go no longer gets security fixes.
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false

      # Without a cache, so that nothing from another run gets into a release.
      - run: packaging/release.sh "$GITHUB_REF_NAME" release

      - uses: actions/upload-artifact@v6
        with:
          name: xce-${{ github.ref_name }}
          path: release
          if-no-files-found: error
