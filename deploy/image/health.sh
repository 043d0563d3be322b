#!/bin/bash
# The image's health check. It succeeds if a daemon is ready and no daemon has died without being told to.
# A daemon writes its pid to a file when it is ready, and deletes that file when it shuts down.
# shellcheck source=deploy/image/common.sh
. /usr/lib/shardlet/image/common.sh
! is_initializing || fail "The initialization scripts are running."
# Only the launcher knows which daemons were killed on request.
[[ -z $(launcher_pid) ]] || exec shardlet status
shopt -s nullglob
files=("${SHARDLET_RUN_PREFIX:-/dev/shm/shardlet-daemon-}"*)
((${#files[@]})) || fail "No daemon is ready."
for file in "${files[@]}"; do
  pid=$(<"$file")
  grep -qsE '^State:\s+[^ZX[:space:]]' "/proc/$pid/status" || fail "The daemon with the process id $pid has died."
done
