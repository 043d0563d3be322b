#!/usr/bin/env bash
# Runs a suite under `shardlet test` with two routers, to show what rules, strict mode and chaos change for a correct
# client. tests/README.md lists the expected differences. These runs take too long for CI.
#
#   tests/under-test.sh oracle [OPTION...]          FILE selects subjects, as for `make oracle`
#   tests/under-test.sh conformance [OPTION...]     CONFORMANCE names the directory with the runner and its data
#   tests/under-test.sh applications [OPTION...]
#
# The options, such as --chaos --seed 1, are passed to `shardlet test`. BIN names the folder with the programs (build).
set -euo pipefail
cd "$(dirname "$0")/.."
export BIN=${BIN:-build}
case ${1:-} in
oracle)
  read -ra subjects <<<"${FILE:-}"
  command=(-- "$(tests/node.sh)" tests/oracle/run.mjs replay "${subjects[@]}")
  ;;
conformance) command=(--setParameter enableTestCommands=true -- tests/acceptance/conformance.sh "${CONFORMANCE:?}" "$BIN") ;;
applications) command=(--members 3 -- tests/acceptance/applications/run.sh) ;;
*) echo "usage: $0 oracle|conformance|applications [OPTION...]" >&2 && exit 2 ;;
esac
exec "$BIN/shardlet" test --routers 2 "${@:2}" "${command[@]}"
