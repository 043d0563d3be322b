#!/bin/bash
# The image's health check. It succeeds if a daemon is ready and no daemon has died without being told to.
# Without --needsDaemon, it also succeeds in a container that runs only clients, because MongoDB's image has no check.
# With --listensOn PORT, it checks only that port and the container's network.
# A daemon writes its pid to a file when it is ready, and deletes that file when it shuts down.
#
# A member that rebuilds indexes can take any time to start. Docker knows only success and failure, but it keeps a container
# "starting" while a check runs. The check therefore does not return while a member makes progress, and it limits its own time.
# shellcheck source=deploy/image/common.sh
. /usr/lib/shardlet/image/common.sh
prefix=${SHARDLET_RUN_PREFIX:-/dev/shm/shardlet-daemon-}
REPLY_SECONDS=20 STALL_SECONDS=60
shopt -s extglob nullglob

is_running() { grep -qsE '^State:\s+[^ZX[:space:]]' "/proc/$1/status"; }

# Succeeds if the input names a server program or the entry point. A host may have the name of a program.
names_server() { sed -E 's/--host[ =]+[^ ]+//g' | grep -qE "$STARTS_SERVER|(docker-|image/)entrypoint\.sh"; }

# Succeeds if a daemon has not exited cleanly, or if a command line or a script that it names could start one.
expects_daemon() {
  local process words word
  [[ ! -e ${prefix%/*}/.${prefix##*/}expected ]] || return 0 # common/service/start_note.h
  for process in /proc/[0-9]*; do
    mapfile -d '' words 2>/dev/null <"$process/cmdline" || continue
    # The arguments of an init process remain those of the entry point, whatever it has become.
    [[ ${words[0]:-} != *@(-init|tini) && ${words[*]} != *health.sh* ]] || continue
    ! names_server <<<"${words[*]}" || return 0
    for word in "${words[@]:1}"; do
      [[ $word == /* ]] || word=$process/cwd/$word
      [[ ! -f $word ]] || ! head -c 1000000 "$word" 2>/dev/null | names_server || return 0
    done
  done
  return 1
}

# Prints the launcher's status, unless that takes too long. BusyBox's `timeout` would leave a zombie behind in each check.
launcher_status() {
  local text
  IFS= read -r -d '' -t "$REPLY_SECONDS" text < <(exec shardlet status --data "/proc/$1/cwd" "${@:2}" 2>&1)
  (($? <= 128)) || { kill -KILL $! && text="The launcher does not respond."; }
  wait $! 2>/dev/null
  echo "$text"
}

check_daemons() {
  local launcher files file pid
  ! is_initializing || fail "The initialization scripts are running."
  # Only the launcher knows which daemons were killed on request.
  launcher=$(launcher_pid)
  if [[ -n $launcher ]]; then
    # A set without a primary fails `status`, but a requested fault must not make the container unhealthy.
    [[ $(launcher_status "$launcher" --json) != *'"intact" : true'* ]] || exit 0
    launcher_status "$launcher"
    exit 1
  fi
  files=("$prefix"*)
  if ((${#files[@]} == 0)) && { [[ ${1:-} == --needsDaemon ]] || expects_daemon; }; then fail "No daemon is ready."; fi
  for file in "${files[@]}"; do
    pid=$(<"$file")
    is_running "$pid" || fail "The daemon with the process id $pid has died."
  done
}

# A router listens when it can work, and a member when it has read its log. A disconnected container has no route.
check_port() {
  { : <>"/dev/tcp/127.0.0.1/$1"; } 2>/dev/null || fail "No daemon listens on port $1."
  grep -q ^eth /proc/net/route || fail "The container has no network."
}

# Sets `reported` to the time of the latest progress of any starting member, and `stalled` to the work of a member that hangs.
# common/service/start_progress.h describes the files.
read_progress() {
  local file at pid work
  for file in "${prefix%/*}/.${prefix##*/}"?(member-)progress-+([0-9]); do
    at=$(stat -c %Y "$file" 2>/dev/null) || continue
    read -r pid work 2>/dev/null <"$file"
    is_running "$pid" || continue
    ((at <= reported)) || reported=$at
    ((EPOCHSECONDS - at <= STALL_SECONDS)) || stalled=$work
  done
}

check() {
  if [[ ${1:-} == --listensOn ]]; then check_port "$2"; else check_daemons "${1:-}"; fi
}

# After the last progress, a cluster still needs time for its elections and its routers.
reported=0 stalled=
while read_progress; ! result=$(check "$@" 2>&1); do
  read_progress
  [[ -z $stalled ]] || fail "A member has made no progress for $STALL_SECONDS seconds. It was $stalled."
  ((EPOCHSECONDS - reported <= STALL_SECONDS)) || { echo "$result" >&2 && exit 1; }
  sleep 1
done
