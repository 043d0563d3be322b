name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: debian:forky
      # LeakSanitizer traces the process that it checks.
      options: --init --cap-add SYS_PTRACE
    steps:
      - name: Install git, because the linters list the files with it
        run: apt-get update -q && apt-get install -q -y --no-install-recommends git ca-certificates
      - uses: actions/checkout@v7
      - uses: azure/setup-helm@v5
      - name: Build, test and lint
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run
      - if: failure()
        uses: ./.github/actions/keep-logs
        with:
          name: logs-debian

  first-run:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    container:
      image: debian:forky
      options: --init
    steps:
      - run: apt-get update -q && apt-get install -q -y --no-install-recommends make curl ca-certificates
      - uses: actions/checkout@v7
      - name: make run
        run: |
          make run &
          run=$!
          until curl --silent --fail --output /dev/null http://127.0.0.1:27017/; do
            kill -0 "$run"
            sleep 2
          done
          build/shardlet status --data data
          make stop
          wait "$run"

  images:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Run the manual's Docker commands and the Testcontainers modules
        run: node tests/release/docs/docker.mjs
      - run: docker build -f deploy/Dockerfile -t shardlet .
      - name: Test the images
        run: tests/release/packages/image.sh shardlet shardlet:slim
      - name: Test the manual's recipe for containers
        run: tests/release/packages/testing-recipe.sh shardlet
