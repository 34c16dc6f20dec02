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

      - uses: actions/checkout@v7

      # Without a cache, so that nothing from another run gets into a release.
      - run: packaging/release.sh "$GITHUB_REF_NAME" release

      - name: Run govulncheck
        run: ./dev lint --vulnerabilities

      - uses: actions/upload-artifact@v7
        with:
          name: xce-${{ github.ref_name }}
          path: release
          if-no-files-found: error
