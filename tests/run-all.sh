#!/usr/bin/env bash
# All tests: unit tests with sanitizers, integration tests on sanitized daemons, the acceptance scenarios on the release build.
# `make test` calls this. ACCEPTANCE: the folder with the scenarios (default: ../shared/acceptance; skipped with a line if absent);
# UPGRADE: the one with what earlier versions stored (../shared/upgrade), the same.
set -euo pipefail
cd "$(dirname "$0")/.."
jobs=$(nproc)
started=$SECONDS
step() { echo; echo "== $* ($((SECONDS - started)) s)"; }

step "build"
make --no-print-directory -s -j"$jobs" all
tests/circles.sh
step "build with ASan and UBSan"
make --no-print-directory -s -j"$jobs" SAN=1 BUILD=build-san all
step "unit tests"
make --no-print-directory -s -j"$jobs" -Otarget SAN=1 BUILD=build-san unit
step "integration tests" # which mostly wait: one more of them at once than there are processors
make --no-print-directory -s -j"$((jobs + 1))" -Otarget SAN=1 BUILD=build-san integration

step "chaos"
make --no-print-directory -s SAN=1 BUILD=build-san chaos SECONDS=60 SEED=1
make --no-print-directory -s SAN=1 BUILD=build-san chaos SECONDS=30 SEED=2 CHAOS="--work transaction --members 1"
make --no-print-directory -s SAN=1 BUILD=build-san administrator SECONDS=50 SEED=1

step "simulation"
for seed in {1..10}; do make --no-print-directory -s -j"$jobs" simulate SEED="$seed" SHARDS=100 CHUNKS=10000; done
make --no-print-directory -s simulate CHUNKS=100000

node=$(tests/node.sh --dev)
step "recorded answers of MongoDB"
"$node" tests/oracle/run.mjs replay
step "the tables of operators and commands are current"
"$node" tests/oracle/features.mjs check
step "the live view in a browser"
"$node" tests/page/run.mjs
step "the walk-through of failures"
"$node" tests/walkthrough/run.mjs

step "the Debian package"
tests/packages/debian.sh
step "the npm package, in a project of its own"
"$node" tests/packages/npm.mjs

step "what an operator sees and does"
for file in tests/acceptance/*/*.test.mjs; do BIN=build-san "$node" --test-reporter=spec "$file"; done

step "transactions of drivers and object mappers"
tests/applications/run.sh
step "a change stream under moves and failovers"
BIN=build "$node" tests/acceptance/watch.mjs
step "a stranger gets nothing"
BIN=build-san "$node" tests/acceptance/auth/run.mjs

step "clients that take much"
BIN=build "$node" tests/acceptance/limits.mjs

acceptance=${ACCEPTANCE:-../shared/acceptance}
if [[ -d $acceptance ]]; then
  for scenario in sharding-transcript versions bulk-round-trips secondary-metadata failover; do
    step "acceptance: $scenario"
    "$node" "$acceptance/$scenario.mjs" --bin=build --modules=tests
  done
else
  step "acceptance scenarios are not beside this checkout ($acceptance): not run"
fi
upgrade=${UPGRADE:-../shared/upgrade}
if [[ -d $upgrade ]]; then
  step "what earlier versions stored opens"
  "$upgrade/try.sh" build
else
  step "what earlier versions stored is not beside this checkout ($upgrade): not opened"
fi
conformance=${CONFORMANCE:-../shared/conformance}
if [[ -d $conformance ]]; then
  step "the drivers' conformance data"
  tests/acceptance/conformance.sh "$conformance" build
else
  step "the drivers' conformance data is not beside this checkout ($conformance): not run"
fi

step "fuzz targets, for moments"
make --no-print-directory -s fuzz SECONDS=3
step "all tests passed"
