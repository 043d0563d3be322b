#!/usr/bin/env bash
# Takes a running service through an outage of its database, and reports whether the service recovers.
#
#   shardlet test --shards 1 -- bash outage.sh WHEN CHECK COMMAND...
#
#   WHEN     running    the shard is down while the service runs
#            starting   the service starts while the router is down
#   CHECK    a shell command that succeeds only if the service does its work
#   COMMAND  runs the service in the foreground; its output goes to service.log
#
# The last line is "recovered" (exit code 0), or "still broken" or "exited" (1). The exit code is 2 if the test could not run.
set -u

# The outage must outlast the router's wait for a primary (15 s) and the driver's wait for a server (30 s).
outage_seconds=${OUTAGE_SECONDS:-45}
recovery_seconds=${RECOVERY_SECONDS:-60}
check_seconds=10

cannot_run() {
  echo "$1" >&2
  exit 2
}

[[ $# -ge 3 && $1 =~ ^(running|starting)$ ]] || cannot_run "Usage: outage.sh running|starting CHECK COMMAND..."
[[ $outage_seconds =~ ^[1-9][0-9]*$ && $recovery_seconds =~ ^[1-9][0-9]*$ ]] ||
  cannot_run "OUTAGE_SECONDS and RECOVERY_SECONDS must be positive whole numbers."
command -v timeout >/dev/null || cannot_run "This script needs the program timeout."
when=$1 check=$2
shift 2
command -v "$1" >/dev/null || cannot_run "The command $1 was not found."

service='' is_down=false

# Starts the service in its own process group, so that clean_up() also stops its children.
start_service() {
  : >service.log || cannot_run "Cannot write service.log."
  set -m
  "$@" </dev/null >service.log 2>&1 &
  service=$!
  set +m
  disown "$service"
}

service_runs() {
  kill -0 "$service" 2>/dev/null
}

clean_up() {
  [[ -z $service ]] || kill -- "-$service" 2>/dev/null
  if $is_down; then shardlet revive; fi
}

run_check() {
  timeout -k 1 "$check_seconds" sh -c "$check" </dev/null >/dev/null 2>&1
}

# Succeeds if three successive checks pass within recovery_seconds, and the service still runs.
service_works() {
  local deadline=$((SECONDS + recovery_seconds))
  until run_check && run_check && run_check; do
    service_runs && ((SECONDS < deadline)) || return 1
    sleep 1
  done
  service_runs
}

begin_outage() {
  shardlet kill "$1" || cannot_run "Cannot begin the outage."
  is_down=true
}

# The checks continue during the outage, because some failures occur only when the service uses the database.
# Their results do not count.
endure_outage() {
  local second
  for ((second = 0; second < outage_seconds; second++)); do
    run_check &
    sleep 1
  done
}

end_outage() {
  is_down=false
  shardlet revive || cannot_run "Cannot end the outage."
  wait # a check from the outage could disturb the checks that count
}

trap clean_up EXIT

if [[ $when == starting ]]; then
  begin_outage mongos
  start_service "$@"
else
  start_service "$@"
  service_works || cannot_run "The service did not work before the outage. See service.log."
  begin_outage sh1
fi
endure_outage
end_outage

if service_works; then
  echo recovered
  exit 0
fi
if service_runs; then echo "still broken"; else echo exited; fi
exit 1
