# Runs .ci/run on each push, and the jobs of .ci/soak (tools/nightly/jobs.py) on their schedules.
name: CI

on:
  push:
  schedule:
    - cron: "17 1 * * *"
    - cron: "17 7 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    name: Tests
    if: github.event_name == 'push'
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

      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the linters and the compatibility tests read earlier releases

      - uses: actions/cache@v6
        with:
          path: ~/.cache/xce
          key: xce-push-${{ github.run_id }}
          restore-keys: xce-push-

      - run: .ci/run

      - name: Run govulncheck
        run: ./dev lint --vulnerabilities

      - name: Trim the cache to fit GitHub's limits
        run: |
          python3 tools/dev/trim_cache.py ~/.cache/xce/bazel $((4 << 30))
          python3 tools/dev/trim_cache.py ~/.cache/xce/go/build $((1 << 30))
          CCACHE_DIR=~/.cache/xce/ccache ccache --cleanup

  plan:
    name: Select the soak jobs
    if: github.event_name != 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      jobs: ${{ steps.select.outputs.jobs }}
    steps:
      - uses: actions/checkout@v7

      - id: select
        env:
          CRON: ${{ github.event.schedule }}
        run: |
          case $CRON in
            "17 1 * * *") schedule=nightly ;;
            "17 7 * * 0") schedule=weekly ;;
            "") schedule=all ;; # started manually
            *) echo "unknown schedule: $CRON" >&2 && exit 1 ;;
          esac
          names=$(.ci/soak --print-jobs "$schedule")
          echo "jobs=$names" >>"$GITHUB_OUTPUT"

  # These jobs build from scratch. GitHub keeps 10 GB of caches, and the tests use 6 GB of that.
  soak:
    name: Soak (${{ matrix.job }})
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.plan.outputs.jobs) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      options: --privileged --init
    env:
      HOME: /root
      CCACHE_MAXSIZE: 1G
    steps:
      - name: Install what the checkout and the scripts need
        run: |
          apt-get -qq update
          apt-get -qq install --no-install-recommends bzip2 ca-certificates curl git python3 zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"

      - uses: actions/checkout@v7
        with:
          fetch-depth: 0

      - name: Turn off Bazel's disk cache, which would store each output twice
        run: echo 'build --disk_cache=' >~/.bazelrc

      - if: matrix.job == 'fuzz'
        name: Continue from the inputs of earlier searches
        uses: actions/cache@v6
        with:
          path: ~/.cache/xce/fuzz
          key: fuzz-${{ github.run_id }}
          restore-keys: fuzz-

      - name: Keep the build of the last release
        uses: actions/cache@v6
        with:
          path: ~/.cache/xce/release-*
          key: releases-${{ matrix.job }}-${{ hashFiles('e2e/releases/compat/history.py') }}

      - name: Install micromamba, for the portable packages, Kubernetes, MPI and Python
        uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba # on the tests' PATH

      # A job is planned for two hours. The budget ends a slower one in time to save its logs.
      - id: run
        env:
          JOB: ${{ matrix.job }}
        run: .ci/soak --job "$JOB" --minutes 165

      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: soak-evidence-${{ matrix.job }}
          path: soak-evidence
