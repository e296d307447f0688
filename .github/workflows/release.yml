name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/test.yml
  suite:
    uses: ./.github/workflows/suite.yml
  publish:
    needs: [test, suite]
    runs-on: ubuntu-24.04
    timeout-minutes: 300 # arm64 compiles under emulation
    permissions:
      contents: write
      id-token: write # the identity that cosign signs with
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: docker/setup-qemu-action@v3
      - uses: sigstore/cosign-installer@v4.0.0
      - uses: docker/login-action@v3
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - run: python3 -m release "ghcr.io/$GITHUB_REPOSITORY" --source "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - name: Publish the files
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md." dist/*
        env:
          GH_TOKEN: ${{ github.token }}
