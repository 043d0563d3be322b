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
    timeout-minutes: 120
    container:
      image: debian:bookworm
      # The tests stop and trace processes, and the release test mounts /proc into an empty root.
      options: --init --privileged
    steps:
      - name: Install git, because the linters list the files with it
        run: apt-get update -q && apt-get install -q -y --no-install-recommends git ca-certificates
      - uses: actions/checkout@v4
      - name: Build, test and lint
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run

  images:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - name: Build and start the compose cluster
        run: |
          docker compose -f deploy/compose.yaml up -d --build --wait
          docker build -f deploy/Dockerfile -t shardlet .
      - name: Write to the compose cluster
        run: >-
          docker run --rm --network deploy_default shardlet mongosh --quiet mongodb://shardlet-mongos1/app
          --eval 'sh.shardCollection("app.c", {_id: "hashed"}); db.c.insertOne({}); quit(db.c.countDocuments() === 1 ? 0 : 1)'
      - name: Test the images
        run: tests/packages/image.sh shardlet shardlet:slim
