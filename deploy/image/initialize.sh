# Runs the files in /docker-entrypoint-initdb.d on a new data folder. entrypoint.sh sources this file.
# A temporary server listens on the loopback address only, so that no application sees incomplete data.
# shellcheck shell=bash disable=SC2154 # entrypoint.sh sets arguments, root_name and root_password

INIT_FOLDER=/docker-entrypoint-initdb.d
# This file is in the data folder until the first script starts. If it is left, the next start repeats the initialization.
PENDING=initialization-pending
# This file replaces it, and stays if a script fails or is interrupted.
UNFINISHED=initialization-unfinished

# initiates_set FILE: succeeds if the script initiates a replica set outside a line comment.
initiates_set() { grep -qsE '^[[:space:]]*((/[^/]|[^/#[:space:]]).*)?(rs\.initiate|replSetInitiate)' "$1"; }

init_scripts() {
  local file
  for file in "$INIT_FOLDER"/*; do
    if [[ $file == *.js || $file == *.sh ]]; then echo "$file"; fi
  done
}

# needs_initialization FOLDER COMMAND...: succeeds if there are scripts to run. COMMAND succeeds if the folder has data.
needs_initialization() {
  if "${@:2}"; then
    [[ ! -e $1/$UNFINISHED ]] ||
      fail "The scripts in $INIT_FOLDER did not finish on an earlier start, so the data is incomplete. Use a new volume, or delete $1/$UNFINISHED to keep the data."
    [[ -e $1/$PENDING ]] || return 1
  fi
  [[ -r $INIT_FOLDER && -x $INIT_FOLDER ]] || fail "User $EUID cannot read $INIT_FOLDER."
  rm -f "$1/$UNFINISHED"
  [[ -z $(init_scripts) ]] || return 0
  rm -f "$1/$PENDING" "$INITIALIZING"
  return 1
}

# Checks the scripts before anything is written, so that the user can correct the fault and start again on the same volume.
begin_initialization() {
  local file
  while read -r file; do
    [[ -f $file && -r $file ]] || fail "$file is not a file that user $EUID can read."
    if ! command -v mongosh >/dev/null && { [[ $file == *.js ]] || grep -qE '(^|[^[:alnum:]_./:-])mongo(sh)?( |$)' "$file"; }; then
      fail "$file needs mongosh, which the slim image does not contain. Use the full image."
    fi
  done < <(init_scripts)
  touch "$INITIALIZING" || fail "The initialization needs a writable /tmp. Add --tmpfs /tmp."
  touch "$1/$PENDING"
  export SHARDLET_INITIALIZING=1 MONGO_INITDB_DATABASE=${MONGO_INITDB_DATABASE:-test}
  trap 'exit 1' TERM INT
}

end_initialization() {
  rm -f "$1/$UNFINISHED" "$INITIALIZING"
  unset SHARDLET_INITIALIZING
  trap - TERM INT
  # shellcheck disable=SC2034 # entrypoint.sh uses it
  ready_messages=2 # MongoDB's image writes a message for its temporary server too.
  # Testcontainers for .NET sets an empty user name to turn off access control. It then reads the log once a second, until it
  # finds exactly one message.
  [[ ! -v MONGO_INITDB_ROOT_USERNAME || -n $root_name ]] || export SHARDLET_READY_PAUSE=5
  say "The initialization is complete."
}

report_failed_script() {
  say "$running failed."
  [[ -z ${server:-} ]] || kill -TERM "$server" 2>/dev/null || true
  ! initiates_set "$running" ||
    say "During the scripts, the server listens only on 127.0.0.1, so rs.initiate() cannot name a service or another container." \
      "Move that call to a health check, and start on a new volume."
}

# run_scripts PORT FOLDER: runs the scripts in the order of their names. If `standalone` is set, the temporary server ignores
# --replSet, so that the scripts can write. It restarts as a member for the first script that initiates the set.
run_scripts() {
  local file files quoted
  # A .sh file is sourced, as in MongoDB's image, and may use this array to start mongosh.
  local mongo=(mongosh --host 127.0.0.1 --port "$1" --quiet)
  if [[ -n $root_name ]]; then
    quote_for_mongosh "$root_name"
    mongo+=(--username="$quoted" --authenticationDatabase=admin)
    # A derived image can have its own mongosh, which accepts the password only as an argument.
    if [[ $(command -v mongosh) -ef /usr/lib/shardlet/image/mongosh.sh ]]; then
      mongo=(mongosh --asRootUser "${mongo[@]:1}")
    else
      quote_for_mongosh "$root_password"
      mongo+=(--password="$quoted")
    fi
  fi
  files=("$INIT_FOLDER"/*)
  mv "$2/$PENDING" "$2/$UNFINISHED"
  for file in "${files[@]}"; do
    [[ $file == *.js || $file == *.sh ]] || { say "Ignoring $file" && continue; }
    if [[ -n $standalone ]] && initiates_set "$file"; then
      standalone=
      stop_temporary
      start_temporary "$1" "${temporary[@]}" --bind_ip 127.0.0.1
    fi
    say "Running $file"
    running=$file # not local, because the trap runs after the function has ended
    trap report_failed_script EXIT
    if [[ $file == *.js ]]; then
      "${mongo[@]}" "$MONGO_INITDB_DATABASE" "$file"
    else
      (
        set +u
        # shellcheck source=/dev/null
        . "$file"
      )
    fi
    trap - EXIT
  done
}

# without_options NAME[=]...: sets `temporary` to the arguments without these options. NAME= is an option that has a value.
without_options() {
  local word skip=
  temporary=()
  for word in "${arguments[@]}"; do
    if [[ -n $skip ]]; then
      skip=
    elif [[ " $* " == *" $word= "* ]]; then
      skip=1
    elif [[ " $* " != *" $word "* && " $* " != *" ${word%%=*}= "* ]]; then
      temporary+=("$word")
    fi
  done
}

# start_temporary PORT COMMAND...: starts a server in the background, and returns when it accepts connections.
start_temporary() {
  SHARDLET_READY_MESSAGES=0 "${@:2}" &
  server=$!
  until { : <>"/dev/tcp/127.0.0.1/$1"; } 2>/dev/null; do
    kill -0 "$server" 2>/dev/null || fail "The server did not start for the initialization."
    sleep 0.1
  done
}

stop_temporary() {
  kill -INT "$server" # SIGTERM could begin a period of quiescence.
  wait "$server"
}

initialize_server() {
  local data=$1 port temporary scripts standalone=
  port=$(setting port port)
  if [[ -z $port ]]; then
    if has_role configsvr; then port=27019; elif has_role shardsvr; then port=27018; else port=27017; fi
  fi
  begin_initialization "$data"
  # Scripts for MongoDB's image expect a server without access control and without required TLS.
  without_options --auth --keyFile= --bind_ip_all --bind_ip= --tlsMode= --sslMode= --fork --initiate= --regions=
  [[ -z $(setting tlsCertificateKeyFile certificateKeyFile) ]] || temporary+=(--tlsMode allowTLS)
  mapfile -t scripts < <(init_scripts)
  if [[ -n $(setting replSet replSetName) ]] && ! initiates_set "${scripts[0]}"; then
    standalone=1
    SHARDLET_IGNORE_REPL_SET=1 start_temporary "$port" "${temporary[@]}" --bind_ip 127.0.0.1
  else
    start_temporary "$port" "${temporary[@]}" --bind_ip 127.0.0.1
  fi
  run_scripts "$port" "$data"
  stop_temporary
  end_initialization "$data"
}

initialize_cluster() {
  local data=$1 port temporary standalone=
  local description primary='"host" : "127.0.0.1:([0-9]+)"[^{}]*"state" : "primary"'
  port=$(option_value --port)
  begin_initialization "$data"
  without_options --auth --keyFile= --bind= --advertise=
  if has_option --advertise || [[ -n ${SHARDLET_ADVERTISE:-} ]]; then temporary+=(--advertise 127.0.0.1); fi
  [[ $(option_value --shards) != 0 ]] || temporary+=(--chaos=false) # A fault must not interrupt the scripts.
  description=$("${temporary[@]}" --bind 127.0.0.1 --detach --json)
  if has_plain_set_data "$data" && [[ $description =~ $primary ]]; then port=${BASH_REMATCH[1]}; fi
  run_scripts "${port:-27017}" "$data"
  shardlet down --data "$data" >/dev/null
  end_initialization "$data"
}
