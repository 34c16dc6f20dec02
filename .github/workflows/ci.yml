# Runs .ci/run on each push, and .ci/soak each night.
name: CI

on:
  push:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    name: ${{ github.event_name == 'push' && 'Tests' || 'Soak' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      # The tests create namespaces and cgroups, and need an init that reaps orphans.
      options: --privileged --init
    env:
      HOME: /root # as in /etc/passwd, where Bazel looks it up, so that there is one cache folder
      CCACHE_MAXSIZE: 1G
    steps:
      - name: Install what the checkout and the scripts need
        run: |
          apt-get -qq update
          apt-get -qq install --no-install-recommends bzip2 ca-certificates curl git python3 zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"

      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the linters and the compatibility tests read earlier releases

      - uses: actions/cache@v5
        with:
          path: ~/.cache/xce
          key: xce-${{ github.event_name }}-${{ github.run_id }}
          restore-keys: |
            xce-${{ github.event_name }}-
            xce-

      - if: github.event_name == 'push'
        run: .ci/run

      - if: github.event_name != 'push'
        name: Install micromamba, for the portable packages and Kubernetes
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba # on the tests' PATH

      - if: github.event_name != 'push'
        run: .ci/soak --minutes 330

      - name: Trim the cache to fit GitHub's limits
        run: |
          python3 tools/dev/trim_cache.py ~/.cache/xce/bazel $((5 << 30))
          CCACHE_DIR=~/.cache/xce/ccache ccache --cleanup

      - if: failure() && github.event_name != 'push'
        uses: actions/upload-artifact@v6
        with:
          name: soak-evidence
          path: soak-evidence
