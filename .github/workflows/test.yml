name: test
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  make:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        target: [check, test] # the second includes the first, which answers much sooner
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests take earlier releases from the history
          persist-credentials: false
      - run: .github/make-on-debian ${{ matrix.target }}
