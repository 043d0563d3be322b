#!/usr/bin/env bash
# The suite of the cluster simulation: checks that no request waits for a timer, that idle clients lose nothing, and that
# rollbacks keep their rules. It then runs a few seeds. Every part runs, even if an earlier one has failed.
# more.sh passes the argument "more", which selects the expensive parts instead.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
seed=${SEED:-1} failures=()
simulate() { "${BIN:-build}/simulator/simulate-cluster" --folder "${TMPDIR:-${BIN:-build}/simulator}/runs" "$@"; }

# Runs the seeds $1 of the workload $2, which may be empty.
run_seeds() {
  simulate --seeds "$1" ${2:+--workload "$2"} --command "make simulate-cluster${2:+ WORKLOAD=$2}" || failures+=("the seeds $1${2:+ of $2}")
}

# An even seed of the latency workloads sets realisticFailures.
if [[ ${1:-} == more ]]; then
  run_seeds 1-2 sharded-latency
  run_seeds "$seed" sharded-idle
  run_seeds "$seed-$((seed + 7))" rollbacks # Eight runs fail unless they lose an acknowledged write.
  run_seeds "$((seed + 2))-$((seed + 7))" ""
else
  run_seeds 1-2 latency
  run_seeds "$seed" idle
  run_seeds "$seed-$((seed + 1))" rollbacks
  run_seeds "$seed" sharded-rollbacks
  run_seeds "$seed" contention
  run_seeds "$seed-$((seed + 1))" ""
fi

((${#failures[@]} == 0)) || { printf 'FAILED: %s\n' "${failures[@]}" >&2; exit 1; }
