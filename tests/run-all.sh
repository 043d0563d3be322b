#!/usr/bin/env bash
# Runs the test suites, and lists at the end the suites that failed and everything that was skipped.
#
#   tests/run-all.sh [NAME...]
#
# A NAME is a suite below, a C test program (ddl means tests/integration/test_ddl.c), or a JavaScript test file (profiler
# means tests/acceptance/*/profiler.test.mjs). Without a NAME, all suites run. CASE=PATTERN selects cases in a program
# or file. CONFORMANCE names the directory with the drivers' conformance data, which is not part of this repository.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
jobs=$(nproc)
RAN_NOTHING=77 # the exit code of a suite that has run no test
# The last suites need programs of their own, which build_ahead() makes.
late_suites=(packages simulation simulator fuzz)
suites=(build unit integration chaos oracle docs page acceptance applications auth limits steps scenarios upgrade
  conformance "${late_suites[@]}")

release() { make --no-print-directory -s -j"$jobs" -Otarget "$@"; }
sanitized() { release SAN=1 BUILD=build-san "$@"; }
# Without -Otarget, so that a long run shows its progress.
sanitized_run() { make --no-print-directory -s SAN=1 BUILD=build-san "$@"; }
js() { "$(tests/node.sh --dev)" "$@"; }
skip() { echo "SKIPPED: $*"; }

suite_build() {
  release all
  tests/circles.sh
}
suite_unit() { sanitized -k unit; }
# These programs mostly wait, so more of them run at once than there are processors.
suite_integration() {
  sanitized all
  sanitized -k -j"$((jobs + 1))" integration
}
suite_chaos() {
  sanitized all build-san/chaos/chaos build-san/chaos/administrator build-san/chaos/combinations
  sanitized_run chaos SECONDS=40 SEED=1
  sanitized_run chaos SECONDS=20 SEED=2 CHAOS="--work transaction --members 1"
  sanitized_run administrator SECONDS=40 SEED=1
  sanitized_run combinations SECONDS=15 SEED=1
}
suite_simulation() {
  for seed in {1..10}; do release simulate SEED="$seed" SHARDS=100 CHUNKS=10000; done
  release simulate CHUNKS=100000
}
suite_simulator() { tests/simulator/check.sh; }
suite_oracle() { release all && js tests/oracle/run.mjs replay; }
suite_docs() {
  release all
  js tests/oracle/features.mjs check
  js tests/docs/references.mjs check
  js tests/docs/links.mjs
  js tests/docs/tutorials.mjs
}
suite_page() { release all && js tests/page/run.mjs; }
suite_packages() {
  tests/packages/debian.sh
  js tests/packages/npm.mjs
}
suite_acceptance() { javascript_tests tests/acceptance/*/*.test.mjs; }
suite_applications() {
  release all
  tests/applications/run.sh
  js tests/acceptance/watch.mjs
}
suite_auth() { sanitized all && BIN=build-san js tests/acceptance/auth/run.mjs; }
suite_limits() { release all && js tests/acceptance/limits.mjs; }
suite_steps() { release all && js tests/steps/run.mjs; }
suite_scenarios() {
  release all
  for scenario in sharding-transcript versions bulk-round-trips secondary-metadata failover; do
    js "tests/scenarios/$scenario.mjs"
  done
}
suite_upgrade() { release all && tests/upgrade/run.sh; }
suite_conformance() {
  local data=${CONFORMANCE:-../shared/conformance}
  if [[ -d $data ]]; then
    release all && tests/acceptance/conformance.sh "$data" build
  else
    skip "the drivers' conformance data is absent; set CONFORMANCE to its directory"
    return $RAN_NOTHING
  fi
}
suite_fuzz() { make --no-print-directory -s fuzz SECONDS=2; }

# The quick selection of `make check`. It needs only the ordinary build.
suite_check() {
  suite_build
  release unit-common/{base,bson,net,service,sharding,node} unit-{proto,mongos,configsvr,shardd} build/integration/test_{crud,ddl}.run
  js tests/oracle/run.mjs replay find update
  js tests/scenarios/versions.mjs
  tests/upgrade/run.sh
}

javascript_tests() {
  sanitized all
  BIN=build-san js --test --test-concurrency="$jobs" --test-timeout=900000 --test-reporter=spec ${CASE:+--test-name-pattern="$CASE"} "$@"
}

run() {
  if declare -F "suite_$1" >/dev/null; then
    "suite_$1"
    return
  fi
  local programs files
  mapfile -t programs < <(find tests/unit tests/integration -name "test_$1.c" | sed 's|^tests|build-san|; s|\.c$|.run|')
  mapfile -t files < <(find tests/acceptance -name "$1.test.mjs")
  if ((${#programs[@]} + ${#files[@]} == 0)); then
    echo "There is no suite or test named '$1'. The suites are: ${suites[*]}." >&2
    return 2
  fi
  {
    if ((${#programs[@]})); then sanitized "${programs[@]}"; fi
    if ((${#files[@]})); then javascript_tests "${files[@]}"; fi
  } | tee "$output.cases"
  if [[ -n ${CASE:-} ]] && ! grep -qaE '^\[       OK \]|^ℹ pass [1-9]' "$output.cases"; then
    skip "$1 has run no case that matches '$CASE'"
    return $RAN_NOTHING
  fi
}

# Builds the programs of the late suites at the lowest priority, in the time that the other suites spend waiting. Errors
# are discarded, because each suite repeats its build and reports them.
builders=()
build_ahead() {
  nice -n 19 make build/simulation/simulate build/simulator/simulate-cluster >/dev/null 2>&1 &
  builders+=($!)
  nice -n 19 make CC=clang FUZZ=1 BUILD=build-fuzz fuzz-programs >/dev/null 2>&1 &
  builders+=($!)
  nice -n 19 make JOBS=1 static >/dev/null 2>&1 &
  builders+=($!)
}

# Prints the first failed checks in the file with a suite's output, or the end of that file if it names none.
describe_failure() {
  printf '\n== Failure of %s\n' "$1"
  {
    grep -aE -m 3 -A 5 '^NOT OK|^not ok|^ERROR: |^\[  (ERROR|FAILED) +\]|^test at |^\w*Error\b' "$2" || tail -n 20 "$2"
  } | cut -c 1-300
}

all_suites=$(($# == 0))
((!all_suites)) || set -- "${suites[@]}"
output=$(mktemp)
trap 'rm -f "$output" "$output".{cases,suite,failures}; kill "${builders[@]}" 2>/dev/null' EXIT
summary=() failed=0 not_run=0
for name; do
  printf '\n== %s (after %d s)\n' "$name" $SECONDS
  begun=$SECONDS
  if [[ $name == "${late_suites[0]}" ]]; then
    wait
    builders=()
  fi
  (
    set -e
    run "$name"
  ) 2>&1 | tee "$output.suite" | tee -a "$output"
  case ${PIPESTATUS[0]} in
    0) result=ok ;;
    "$RAN_NOTHING") result=skipped not_run=$((not_run + 1)) ;;
    *)
      result=FAILED failed=$((failed + 1))
      describe_failure "$name" "$output.suite" >>"$output.failures"
      ;;
  esac
  summary+=("$(printf '%-14s %-7s %4d s' "$name" $result $((SECONDS - begun)))")
  [[ $name != build || $result == ok ]] || break
  if [[ $name == build ]] && ((all_suites)); then build_ahead; fi
done

((failed == 0)) || cat "$output.failures"
printf '\n== Summary\n'
printf '%s\n' "${summary[@]}"
# The forms of this script, of cmocka and of Node.js's test runner.
skipped=$(grep -aE '^SKIPPED: |^\[  SKIPPED \] [a-z]|^ *﹣ ' "$output" | grep -av 'name does not match pattern' | sort -u)
if [[ -n $skipped ]]; then printf '\nSkipped:\n%s\n' "$skipped"; else printf '\nNothing was skipped.\n'; fi
echo "suites: $((${#summary[@]} - failed - not_run)) passed, $failed failed, $not_run skipped"
((failed == 0))
