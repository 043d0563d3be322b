#!/usr/bin/env bash
# Runs each fuzz target for a number of seconds, and fails if a target crashes, leaks, hangs or runs out of memory.
#
#   tests/fuzz/run.sh BUILD SECONDS
#
# The corpus, the log and any failing input of a target are kept in BUILD/corpus.
set -euo pipefail
build=$1 seconds=$2 failed=0
for source in tests/fuzz/fuzz_*.c; do
  target=$(basename "$source" .c)
  corpus=$build/corpus/$target
  mkdir -p "$corpus"
  if "$build/fuzz/$target" -max_total_time="$seconds" -seed="${SEED:-1}" -timeout=10 -rss_limit_mb=1500 -malloc_limit_mb=400 \
    -artifact_prefix="$corpus-" "$corpus" >"$corpus.log" 2>&1; then
    echo "$target: $(tail -n 1 "$corpus.log")"
  else
    tail -n 60 "$corpus.log"
    echo "FAILED: $target; the log is $corpus.log"
    failed=1
  fi
done
exit $failed
