name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  quick:
    name: Checks and tests on Node ${{ matrix.node }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    strategy:
      fail-fast: false
      matrix:
        # The oldest supported Node, and the one in the packages.
        node: [20, 24]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm ci
      - run: npm run check
      - run: npm test

  all:
    name: Real Hadoop, packages and systemd
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          # The tests of upgrades build the packages of earlier commits.
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      # The chart's tests fetch Helm with it.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # The tests create network namespaces and boot containers, which needs root.
      - run: sudo env "PATH=$PATH" .ci/run
