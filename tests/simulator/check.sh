#!/usr/bin/env bash
# The suite of the cluster simulation: checks that runs repeat exactly, that no request waits for a timer and that idle clients
# lose nothing. It then runs ten seeds.
set -euo pipefail
cd "$(dirname "$0")/../.."
simulate() { "${BIN:-build}/simulator/simulate-cluster" --folder "${TMPDIR:-${BIN:-build}/simulator}/runs" "$@"; }
result() { simulate "$@" | tee >(cat >&2) | grep '^seed .* trace '; }

# The second run differs in its addresses, its pid, its parent and its output.
for workload in storage replica-set transactions administrator; do
  first=$(result --seed 1 --workload $workload)
  second=$(result --seeds 1 --workload $workload --log)
  if [[ $first != "$second" ]]; then
    echo "The workload $workload does not repeat: '$first' and then '$second'." >&2
    exit 1
  fi
  echo "$workload repeats: $first"
done
if [[ $(result --seed 2 --workload storage | cut -d, -f2) == "$(result --seed 3 --workload storage | cut -d, -f2)" ]]; then
  echo "Two seeds have the same trace." >&2
  exit 1
fi

# An even seed sets realisticFailures.
for workload in latency sharded-latency; do simulate --seeds 1-2 --workload $workload; done

for workload in idle sharded-idle; do simulate --seeds "${SEED:-1}" --workload $workload --command "make simulate-cluster WORKLOAD=$workload"; done

simulate --seeds "${SEED:-1}-$((${SEED:-1} + 9))"
