#!/usr/bin/env bash
# `make bench`: starts its own clusters, measures them, and stops them. BIN is the directory with the daemons (build).
# tests/bench/README.md describes the variables ROWS and AGAINST.
set -euo pipefail
cd "$(dirname "$0")/../.."
bin=${BIN:-build}
read -ra chosen <<<"${ROWS:-}"
rows=() pause_rows=() queue=false
for row in "${chosen[@]}"; do
  if [[ $row == pause* ]]; then pause_rows+=("$row"); elif [[ $row == queue ]]; then queue=true; else rows+=("$row"); fi
done
((${#chosen[@]})) || pause_rows=(pauses) queue=true
read -ra others <<<"${AGAINST:-}"

folder=$(mktemp -d)
ports=()
stop_all() {
  for one in "${ports[@]}"; do DATA="$folder/$one" deploy/local-cluster.sh stop >/dev/null || true; done
  ports=()
}
trap 'stop_all; rm -rf "$folder"' EXIT

# start DAEMONS: a cluster on the next ports. Sets port, and startup in ms.
port=$((20000 + RANDOM % 6000))
start() {
  port=$((port + 10))
  ports+=("$port")
  local begun out=$folder/$port.out
  begun=$(date +%s%N)
  BIN=$1 PORT=$port DATA=$folder/$port deploy/local-cluster.sh start >"$out" 2>&1 &
  for ((i = 0; i < 2000; i++)); do
    grep -qs 'The cluster is up' "$out" && break
    sleep 0.01
  done
  grep -q 'The cluster is up' "$out" || { cat "$out"; exit 1; }
  startup=$((($(date +%s%N) - begun) / 1000000))
}

# resident PORT: kB of that cluster's daemons together.
resident() {
  for name in mongos cfg sh1 sh2; do cat "/proc/$(cat "$folder/$1/$name.pid")/status"; done | awk '/^VmRSS/ { kb += $2 } END { print kb }'
}

compare_with_limits() {
  start "$bin"
  sleep 3 # idle
  "$bin/bench/bench" "$port" $((port + 2)) "$folder" "$startup" "$(resident "$port")" "${rows[@]}"
}

compare_with_others() {
  for ((turn = 0; turn < 9; turn++)); do
    for daemons in "${others[@]}" "$bin"; do
      start "$daemons"
      echo "$startup $daemons" >>"$folder/startups"
      stop_all
    done
  done
  for daemons in "${others[@]}" "$bin"; do
    start "$daemons"
    sleep 3
    median=$(sort -n "$folder/startups" | awk -v of="$daemons" '$2 == of && ++n == 5 { print $1 }')
    echo "$daemons: up in $median ms, $(($(resident "$port") / 1024)) MB resident"
  done
  echo "Times in this order; after each but the first, its ratio to the first: the median, and the middle half of the turns."
  "$bin/bench/versus" "$(IFS=,; echo "${ports[*]}")" "${rows[@]}"
}

if ((${#chosen[@]} == 0 || ${#rows[@]})); then
  make --no-print-directory -s BUILD="$bin" "$bin/bench/bench" "$bin/bench/versus"
  if ((${#others[@]})); then compare_with_others; else compare_with_limits; fi
  stop_all
fi

if ((${#pause_rows[@]})); then
  node=$(tests/node.sh)
  for daemons in "${others[@]}" "$bin"; do MEMBERS=3 start "$daemons"; done
  echo
  ((${#others[@]} == 0)) || echo "The columns are in this order: ${others[*]} $bin"
  "$node" tests/bench/latency.mjs "$(IFS=,; echo "${ports[*]}")" "${pause_rows[@]}"
fi

if $queue; then
  stop_all
  for daemons in "${others[@]}" "$bin"; do
    echo
    ((${#others[@]} == 0)) || echo "$daemons:"
    BIN=$daemons "$(tests/node.sh)" tests/bench/queue.mjs
  done
fi
