#!/usr/bin/env bash
# Runs the scale simulation once with 100 shards. With LONG=1, it runs ten seeds, and then once with 1,000 shards.
set -euo pipefail
cd "$(dirname "$0")/../../.."
simulate=${BIN:-build}/simulation/simulate seed=${SEED:-1}
"$simulate" --seed "$seed" --shards 100 --chunks 10000
[[ ${LONG:-} == 1 ]] || exit 0
for next in {1..9}; do "$simulate" --seed $((seed + next)) --shards 100 --chunks 10000; done
"$simulate" --seed "$seed" --shards 1000 --chunks 100000
