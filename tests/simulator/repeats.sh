#!/usr/bin/env bash
# Checks that a seed of the cluster simulation repeats its run exactly, and that another seed does not.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
failures=()
result() {
  "${BIN:-build}/simulator/simulate-cluster" --folder "${TMPDIR:-${BIN:-build}/simulator}/runs" "$@" | tee >(cat >&2) | grep '^seed .* trace '
}

# The second run differs in its addresses, its pid, its parent and its output.
for workload in storage replica-set transactions administrator; do
  first=$(result --seed 1 --workload $workload) || failures+=("the seed 1 of $workload")
  second=$(result --seeds 1 --workload $workload --log)
  if [[ $first == "$second" ]]; then
    echo "$workload repeats: $first"
  else
    failures+=("the workload $workload does not repeat: '$first' and then '$second'")
  fi
done
first=$(result --seed 2 --workload storage) || failures+=("the seed 2 of storage")
second=$(result --seed 3 --workload storage) || failures+=("the seed 3 of storage")
[[ ${first#*,} != "${second#*,}" ]] || failures+=("two seeds have the same trace")

((${#failures[@]} == 0)) || { printf 'FAILED: %s\n' "${failures[@]}" >&2; exit 1; }
