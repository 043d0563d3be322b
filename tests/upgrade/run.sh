#!/usr/bin/env bash
# Checks that a build opens the data of every released version. Each stored-COMMIT.tar.xz is the data directory of a
# cluster that one or more of the scripts fill*.mjs filled and that was then killed. stored-COMMIT.json, which
# contents.mjs printed, describes the expected contents.
#
#   tests/upgrade/run.sh [BIN]        BIN is the directory with the programs (default: build)
set -euo pipefail
cd "$(dirname "$0")/../.."
shardlet=$(realpath "${1:-build}")/shardlet node=$(tests/node.sh) folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
for archive in tests/upgrade/stored-*.tar.xz; do
  echo "Opening $archive"
  rm -rf "$folder/data"
  tar -xJf "$archive" -C "$folder" --no-same-owner
  # A data directory keeps the ports with which it was created.
  port=$(sed 's/^PORT=\([0-9]*\).*/\1/' "$folder/data/cluster.shape")
  "$shardlet" up --data "$folder/data" --port "$port" --detach --with $$ >/dev/null
  "$node" tests/upgrade/contents.mjs "mongodb://127.0.0.1:$port/" "${archive%.tar.xz}.json"
  "$shardlet" down --data "$folder/data" >/dev/null
done
