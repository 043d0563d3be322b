#!/usr/bin/env bash
# The suite of the cluster simulation: checks that no request waits for a timer, that idle clients lose nothing, and that
# rollbacks keep their rules. It then runs eight seeds. Every part runs, even if an earlier one has failed.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
seed=${SEED:-1} failures=()
simulate() { "${BIN:-build}/simulator/simulate-cluster" --folder "${TMPDIR:-${BIN:-build}/simulator}/runs" "$@"; }

# Runs the seeds $1 of the workload $2, which may be empty.
run_seeds() {
  simulate --seeds "$1" ${2:+--workload "$2"} --command "make simulate-cluster${2:+ WORKLOAD=$2}" || failures+=("the seeds $1${2:+ of $2}")
}

# An even seed sets realisticFailures.
for workload in latency sharded-latency; do run_seeds 1-2 $workload; done

for workload in idle sharded-idle; do run_seeds "$seed" $workload; done

# Eight runs fail unless they lose an acknowledged write.
run_seeds "$seed-$((seed + 7))" rollbacks
run_seeds "$seed" sharded-rollbacks

run_seeds "$seed-$((seed + 7))" ""

((${#failures[@]} == 0)) || { printf 'FAILED: %s\n' "${failures[@]}" >&2; exit 1; }
