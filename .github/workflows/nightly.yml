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
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          # Some tests read earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: compilers
          create-args: -c conda-forge go=1.27 rust=1.100 openjdk=25 maven=3.10 gcc=16 gxx=16 python=3.15
          init-shell: none
          micromamba-root-path: /opt/conda
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: echo /opt/conda/envs/compilers/bin >>"$GITHUB_PATH"
      # With CI=true, the runner installs Debian's packages, and a missing tool fails its tests.
      - run: make ${{ matrix.target }}
