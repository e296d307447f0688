name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/test.yml
  publish:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 300 # arm64 compiles under emulation
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Build the wheel
        run: |
          pipx run build --wheel
          if [ ! -f "dist/gluster_stack-${GITHUB_REF_NAME#v}-py3-none-any.whl" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but the commit builds $(ls dist): see RELEASING.md"
            exit 1
          fi
      - uses: docker/setup-qemu-action@v3
      - uses: docker/setup-buildx-action@v3
      - uses: docker/login-action@v3
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - name: Pack GlusterFS's source, which must accompany the image
        run: |
          docker buildx build --target patched --load --tag patched sidecar
          docker run --rm patched tar -cz -C / src >dist/glusterfs-source.tar.gz
      - name: Publish the image
        run: |
          docker buildx build --platform linux/amd64,linux/arm64 --push \
            --build-arg "SOURCE=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" --build-arg "REVISION=$GITHUB_SHA" \
            --tag "ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}" sidecar
      - name: Publish the wheel and the source
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md." dist/*
        env:
          GH_TOKEN: ${{ github.token }}
