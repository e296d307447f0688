name: suite
on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_call:
  workflow_dispatch:
permissions:
  contents: read
jobs:
  part:
    runs-on: ubuntu-24.04
    timeout-minutes: 120 # each runner first builds the lab and the image
    strategy:
      fail-fast: false
      matrix:
        name: [simulation, browser, integration-1, integration-2, integration-3, integration-4, components, cluster, upgrade, guard, dead-node, maintenance, backup, import, recovery]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests take earlier releases from the history
          persist-credentials: false
      - run: .github/make-on-debian suite "PART=$NAME"
        env:
          NAME: ${{ matrix.name }}
