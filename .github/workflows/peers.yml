name: All tests with real peers

on:
  schedule:
    - cron: '29 4 * * 6'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  peers:
    name: Hadoop, ZooKeeper and Ansible, shard ${{ matrix.shard }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    env:
      HADOOP: hadoop-3.4.3
    steps:
      - uses: actions/checkout@v4
        with:
          # The tests of upgrades build the packages of earlier commits.
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - name: Fetch a release of Hadoop, because Maven does not have its scripts
        run: curl -fsSL "https://archive.apache.org/dist/hadoop/common/$HADOOP/$HADOOP.tar.gz" | sudo tar -xz -C /opt
      - run: sudo env "PATH=$PATH" "BATON_TEST_HADOOP_HOME=/opt/$HADOOP" .ci/run peers --shard=${{ matrix.shard }}/8
