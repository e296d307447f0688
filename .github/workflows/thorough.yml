name: thorough
on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: |
          make venv
          parts=$(.venv/bin/python -c 'import json, tests.parts; print(json.dumps([*tests.parts.PARTS]))')
          echo "parts=$parts" >>"$GITHUB_OUTPUT"
  part:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      max-parallel: 8
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests take earlier releases from the history
          persist-credentials: false
      - run: .github/make-on-debian thorough "PART=$PART"
        env:
          PART: ${{ matrix.part }}
