name: Full tests

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  full:
    name: Fresh seeds, known bugs and model checks
    runs-on: ubuntu-24.04
    timeout-minutes: 360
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
      # Installs what `npm run test:full` needs, and runs it.
      - run: sudo env "PATH=$PATH" .ci/run full
