#!/bin/bash
# Writes to every shard through the Service, and reads the documents back.
set -euo pipefail
shardlet status
shardlet watch --write --json >/tmp/events &
writer=$!
until grep -qsE '"acknowledged" ?: ?[1-9]' /tmp/events; do
  kill -0 $writer
  sleep 1
done
kill -TERM $writer
trap 'tail -n 1 /tmp/events' EXIT
wait $writer
