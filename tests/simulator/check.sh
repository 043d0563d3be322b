#!/usr/bin/env bash
# The suite of the cluster simulation: checks that runs repeat exactly, and then runs a range of seeds.
set -euo pipefail
cd "$(dirname "$0")/../.."
simulate() { make --no-print-directory -s -j"$(nproc)" simulate-cluster CHECKED=0 "$@"; }
result() { simulate "$@" | grep '^seed .* trace '; }

# The second run differs in its addresses, its pid, its parent and its output.
for workload in storage replica-set transactions administrator; do
  first=$(result SEED=1 WORKLOAD=$workload)
  second=$(result SEEDS=1 WORKLOAD=$workload SIMULATION=--log)
  if [[ $first != "$second" ]]; then
    echo "The workload $workload does not repeat: '$first' and then '$second'." >&2
    exit 1
  fi
  echo "$workload repeats: $first"
done
if [[ $(result SEED=2 WORKLOAD=storage | cut -d, -f2) == "$(result SEED=3 WORKLOAD=storage | cut -d, -f2)" ]]; then
  echo "Two seeds have the same trace." >&2
  exit 1
fi

simulate SEEDS=1-120
