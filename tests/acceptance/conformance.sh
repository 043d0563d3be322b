#!/usr/bin/env bash
# The drivers' cross-language test data against a local cluster: tests/acceptance/conformance.sh RUNNER BIN
#
# RUNNER: the folder with run.mjs and data/. BIN: the daemons. Failures that are listed in conformance-known.txt beside this
# script have their reasons there; any other failure, and a listed test that passes, fails the run.
set -euo pipefail
cd "$(dirname "$0")/../.."
runner=$(realpath "$1")
bin=$(realpath "$2")
work=$(mktemp -d "${TMPDIR:-/tmp}/shardlet-conformance.XXXXXX")
suites=change-streams,crud,collection-management,command-logging-and-monitoring,gridfs,read-write-concern,retryable-reads,retryable-writes
suites+=,transactions-convenient-api,unified-test-format,versioned-api

free_ports() { # the first of eight neighbouring ports that nobody listens on, below those that clients get
  local port i
  while port=$((10000 + RANDOM % 20000)); do
    for ((i = 0; i < 8; i++)); do
      if (exec 3<>"/dev/tcp/127.0.0.1/$((port + i))") 2>/dev/null; then continue 2; fi
    done
    echo "$port" && return
  done
}

daemons=()
end() {
  for daemon in "${daemons[@]}"; do { kill "$daemon" && wait "$daemon"; } 2>/dev/null || true; done
  DATA=$work/data BIN=$bin deploy/local-cluster.sh stop >/dev/null || true
  rm -rf "$work"
}
trap end EXIT

# The runner finds its modules beside itself, and its own folder may be read-only, which the copy must not be.
cp -r "$runner"/{run.mjs,lib,data,package.json,driver-deviations.json} "$work/"
chmod -R u+w "$work"
ln -s "$PWD/tests/node_modules" "$work/node_modules"

# Under `shardlet test` (tests/under-test.sh), its cluster is used, and all differences are printed.
if [[ ${SHARDLET_CLUSTER:-} ]]; then
  status=0
  for part in "$suites" transactions; do
    [[ $part == transactions ]] && mode=poll || mode=auto
    "$(tests/node.sh)" "$work/run.mjs" --uri "${MONGODB_URI%/*}/?serverMonitoringMode=$mode" --suite "$part" \
      --known tests/acceptance/conformance-known.txt --timeout-ms 60000 || status=1
  done
  exit $status
fi

port=$(free_ports)
PORT=$port DATA=$work/data BIN=$bin deploy/local-cluster.sh start >"$work/cluster.out" 2>&1 &
for ((i = 0; i < 300; i++)); do
  grep -q 'cluster is up' "$work/cluster.out" && break
  sleep 0.1
done
grep -q 'cluster is up' "$work/cluster.out" || { cat "$work/cluster.out" >&2 && exit 1; }

# Many tests need fail points, which a router has only when it is told so; some need two routers.
for at in $((port + 6)) $((port + 7)); do
  "$bin/mongos" --port $at --configdb "cfg/127.0.0.1:$((port + 1))" --setParameter enableTestCommands=true \
    >"$work/router-$at.out" 2>&1 &
  daemons+=($!)
  for ((i = 0; i < 300; i++)); do
    grep -qs Listening "$work/router-$at.out" && break
    sleep 0.1
  done
done

# Some are for a replica set only, and some for a client that logs in.
mkdir "$work/member"
(umask 077 && head -c 30 /dev/urandom | base64 >"$work/key")
"$bin/shardd" --port $((port + 5)) --dbpath "$work/member" --replSet rs --initiate "127.0.0.1:$((port + 5))" \
  --keyFile "$work/key" --setParameter enableTestCommands=true >"$work/member.out" 2>&1 &
daemons+=($!)

run() { # URI SUITES [OPTION...]
  "$(tests/node.sh)" "$work/run.mjs" --uri "$1" --suite "${@:2}" \
    --known tests/acceptance/conformance-known.txt --timeout-ms 60000 >"$work/report" || { cat "$work/report" && exit 1; }
  grep '^deployment\|^suite' "$work/report"
  tail -n 1 "$work/report"
}
routers=mongodb://127.0.0.1:$((port + 6)),127.0.0.1:$((port + 7))
run "$routers" "$suites"
# A monitor that streams asks again after 50 ms. If a test's fail point meets that, the driver labels no error any more.
run "$routers/?serverMonitoringMode=poll" transactions

member="127.0.0.1:$((port + 5))/?replicaSet=rs"
NODE_PATH=tests/node_modules "$(tests/node.sh)" -e "const client = new (require('mongodb').MongoClient)('mongodb://$member');
  client.db('admin').command({ createUser: 'root', pwd: 'secret', roles: ['root'] }).finally(() => client.close());"
run "mongodb://root:secret@$member" change-streams,retryable-writes,transactions-convenient-api
run "mongodb://root:secret@$member" retryable-reads --file handshakeError.json
run "mongodb://root:secret@$member" transactions --file '*-repl.json'
