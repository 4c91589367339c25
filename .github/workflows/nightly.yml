name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # Every story, and the emulated machines. They need root on Debian, with namespaces and devices.
  all:
    strategy:
      fail-fast: false
      matrix:
        target: [test-long, test-machines]
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    container:
      image: node:22-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          # Some tests read earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # With CI=true, the runner installs Debian's packages, and a missing tool fails its tests.
      - run: make ${{ matrix.target }}
