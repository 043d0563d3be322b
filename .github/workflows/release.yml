# Builds the tarballs, the Debian and npm packages and the images for a tag vVERSION, and attaches them to a draft release.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - name: Check that the tag names the version
        run: test "$GITHUB_REF_NAME" = "v$(make -s version)"
      - name: Build the tarballs and packages with the compiler and the libraries of the images
        run: |
          for architecture in amd64 arm64; do
            build="docker build -f deploy/Dockerfile --platform linux/$architecture"
            $build --target tarball --output build/release .
            $build --target deb --output build/release .
            $build --target npm --output build/npm .
            mv build/npm/*.tgz "build/release/shardlet-${GITHUB_REF_NAME#v}-npm-$architecture.tgz"
          done
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Test the x86-64 tarball
        run: PREBUILT=1 tests/release/packages/release.sh
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: build/release/shardlet*

  images:
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    env:
      ARCHITECTURE: ${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v7
      - name: Build and test the images
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build -f deploy/Dockerfile -t "shardlet:$version" .
          docker build -f deploy/Dockerfile -t "shardlet:$version-slim" --target slim .
          tests/release/packages/image.sh "shardlet:$version" "shardlet:$version-slim"
          docker save "shardlet:$version" | gzip >"shardlet-$version-image-$ARCHITECTURE.tar.gz"
          docker save "shardlet:$version-slim" | gzip >"shardlet-$version-slim-image-$ARCHITECTURE.tar.gz"
      - uses: actions/upload-artifact@v7
        with:
          name: images-${{ matrix.architecture }}
          path: shardlet-*.tar.gz

  draft:
    needs: [packages, images]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - name: Attach the files to a draft release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          sha256sum shardlet* >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --generate-notes shardlet* SHA256SUMS
