#!/bin/bash
# The entry point of the container image. It accepts the commands, variables and folders of MongoDB's image:
#
#   (no command), cluster   a sharded cluster; SHARDS and MEMBERS set its size, and further arguments go to `shardlet up`
#                           SHARDS=0 selects a plain replica set
#   mongod ARG..., -ARG...  one server, with the data in /data/db and listening on all addresses
#   anything else           that command
#
# REALISTIC, ROLLBACKS and FAULTS set the parameters realisticFailures, rollbacks and enableTestCommands of every server.
# shardlet.sh passes them to `shardlet up` and `shardlet test`.
# REGIONS becomes --regions of the cluster or of a member, and --region of a router in compose.yaml.
# compose.yaml also sets SHARDLET_MEMBER_OPTIONS and SHARDLET_KEY_FILE.
# If it starts as root, it gives the data folder to the user shardlet and continues as that user.
set -euo pipefail
# shellcheck source=deploy/image/common.sh
. /usr/lib/shardlet/image/common.sh
# shellcheck source=deploy/image/initialize.sh
. /usr/lib/shardlet/image/initialize.sh

# --- the server's options, which are in the array `arguments` and in its configuration file ---

# has_option NAME...: succeeds if the command line has one of the options.
has_option() {
  local word name
  for word in "${arguments[@]}"; do
    for name; do [[ ${word%%=*} != "$name" ]] || return 0; done
  done
  return 1
}

# option_value NAME...: prints the value that one of the options has on the command line.
option_value() {
  local i name
  for i in "${!arguments[@]}"; do
    for name; do
      if [[ ${arguments[i]} == "$name" ]]; then echo "${arguments[i + 1]:-}" && return; fi
      if [[ ${arguments[i]} == "$name="* ]]; then echo "${arguments[i]#*=}" && return; fi
    done
  done
}

# setting OPTION KEY: prints the value of an option, or else of its setting in the configuration file. KEY is the last part
# of the setting's YAML path. A file in the older format uses the option's name.
setting() {
  local value file
  value=$(option_value "--$1")
  file=$(option_value -f --config)
  if [[ -z $value && -r $file ]]; then
    value=$(sed -nE "s/(^|[[:space:]])#.*//; s/[[:space:]]+$//; /(.*[{,. ]|^)($2 *:|$1 *=) */{s///; s/ *[,}].*//; s/^[\"'](.*)[\"']$/\1/; p; q}" "$file")
  fi
  echo "$value"
}

# has_role ROLE: succeeds if the server is a configsvr or a shardsvr.
has_role() {
  has_option "--$1" || [[ $(setting "$1" clusterRole) =~ ^($1|true)$ ]]
}

# --- the data folder ---

# Fails if the folder has data that the server would not open. The server would otherwise start empty beside that data.
check_data() {
  local folder=$1 kind=$2
  if [[ -e $folder/WiredTiger ]]; then
    fail "$folder contains MongoDB's data files, which shardlet cannot read. Use a new volume, and copy the data with mongodump and mongorestore."
  elif [[ $kind == server ]] && has_plain_set_data "$folder"; then
    fail "$folder contains a whole replica set. Start the container without a command, or use a new volume."
  elif [[ $kind == server ]] && has_cluster_data "$folder"; then
    fail "$folder contains a sharded cluster. Start the container without a command, or use a new volume."
  elif [[ $kind == cluster ]] && ! has_cluster_data "$folder" && has_server_data "$folder"; then
    fail "$folder contains the data of a single server. Start the container with the command mongod, or use a new volume."
  fi
}

check_writable() {
  [[ -w $1 ]] ||
    fail "User $EUID cannot write to $1, which belongs to user $(stat -L -c %u "$1"). Mount a writable folder, and either run" \
      "'chown -R $EUID' on it or start the container with the folder's owner as --user."
}

# become_shardlet FOLDER COMMAND...: if this is root, runs the entry point again as the server's user.
become_shardlet() {
  local folder=$1
  shift
  # The images before 0.8 had the working directory /data, so their volumes may have a relative --dbpath there.
  [[ $PWD != / || $folder != [!/]* || ! -d /data/$folder ]] || cd /data
  [[ -d $folder ]] || [[ $folder != /data/db && $folder != /data/configdb ]] || mkdir "$folder" 2>/dev/null || check_writable /data
  if [[ $EUID -ne 0 ]]; then
    [[ ! -d $folder ]] || check_writable "$folder"
    return 0
  fi
  if [[ -d $folder ]]; then
    # A read-only mount in the folder, such as a key file, cannot be changed and is no reason to stop.
    find "$folder" ! -user $server_uid -exec chown -h $server_uid:$server_uid '{}' + || true
  fi
  chown $server_uid "/proc/$$/fd/1" "/proc/$$/fd/2" 2>/dev/null || true # for --logpath /dev/stdout
  as_shardlet "$0" "$@"
}

# Compose files for MongoDB's image give private key files to its user, 999. Only that user can read such a file.
select_server_user() {
  local file
  for file in "$(setting keyFile keyFile)" "$(setting tlsCertificateKeyFile certificateKeyFile)" "$(option_value -f --config)"; do
    if [[ -e $file && $(stat -L -c %u "$file") == 999 ]]; then server_uid=999; fi
  done
}

# --- the root user ---

# Root does this, because it can read any secret.
read_root_user() {
  read_secret MONGO_INITDB_ROOT_USERNAME
  read_secret MONGO_INITDB_ROOT_PASSWORD
  read_secret MONGO_INITDB_DATABASE
  root_name=${MONGO_INITDB_ROOT_USERNAME:-} root_password=${MONGO_INITDB_ROOT_PASSWORD:-}
  [[ ${root_name:+set} == "${root_password:+set}" ]] ||
    fail "Set both MONGO_INITDB_ROOT_USERNAME and MONGO_INITDB_ROOT_PASSWORD, or neither. They may also begin with MONGODB_."
}

# Turns on access control if there is a root user. A member creates that user, unless it already has users.
require_root_login() {
  [[ -n $root_name ]] || return 0
  [[ ${arguments[0]} == *mongos ]] || export SHARDLET_ROOT_USERNAME=$root_name SHARDLET_ROOT_PASSWORD=$root_password
  has_option --auth --noauth || arguments+=(--auth)
}

# The daemons of compose.yaml share a volume for their key. The key outlives the password, so a missing .env cannot open the data.
use_shared_key() {
  local key=${SHARDLET_KEY_FILE:-} draft
  if [[ -z $key ]] || has_option --keyFile; then return; fi
  if [[ ! -e $key ]]; then
    [[ -n $root_name ]] || return 0
    draft=$(mktemp "$key.XXXXXX")
    head -c 600 /dev/urandom | base64 >"$draft"
    sync "$draft"
    ln "$draft" "$key" 2>/dev/null || true # Only the first daemon succeeds.
    rm "$draft"
  fi
  [[ -n $root_name ]] || say "Access control stays on, because this cluster has had a password. To turn it off, remove the volume 'key'."
  arguments+=(--keyFile "$key" --setParameter enableLocalhostAuthBypass=false)
}

# --- other images ---

# Bitnami's images take their role from variables. Ignoring those would make each container a cluster of its own. The
# server itself rejects their passwords.
reject_bitnami_variables() {
  [[ -z ${MONGODB_SHARDING_MODE:-} ]] ||
    fail "MONGODB_SHARDING_MODE is a variable of Bitnami's images, which shardlet does not support. Remove it to run a whole" \
      "cluster in this container, or give a command such as 'mongod --shardsvr --replSet NAME'."
  [[ -z ${MONGODB_REPLICA_SET_MODE:-} ]] ||
    fail "MONGODB_REPLICA_SET_MODE is a variable of Bitnami's images, which shardlet does not support. Replace it with SHARDS=0" \
      "to run a whole replica set in this container, and remove the containers of the other members."
}

warn_of_empty_passwords() {
  local name
  [[ -z $root_name ]] || return 0
  for name in MONGO{,DB}_INITDB_ROOT_PASSWORD; do
    [[ ! -v $name ]] || say "$name is empty, so it does not turn on access control."
  done
}

# --- variables that do not apply to the command ---

# warn_of_ignored REASON NAME...: warns of each variable that is set.
warn_of_ignored() {
  local name
  for name in "${@:2}"; do
    [[ -z ${!name:-} ]] || say "$name is ignored, because $1"
  done
}

warn_of_compose_variables() {
  warn_of_ignored "only shardlet's compose.yaml reads it. Give the options in the container's command." FAILOVER_MILLIS MEMBER_OPTIONS
}

warn_of_cluster_variables() {
  warn_of_ignored "the container's command starts a single server. Remove the command to start a whole replica set or cluster." \
    SHARDS MEMBERS SHARDLET_ADVERTISE
  warn_of_compose_variables
}

# --- the commands ---

# count_ready_messages COMMAND...: sets `ready_messages` to the number of times that MongoDB's image would say "Waiting for
# connections". It starts a temporary server to create the root user, even without scripts. COMMAND succeeds if there is data.
count_ready_messages() {
  if [[ -n $root_name ]] && ! "$@"; then ready_messages=2; else ready_messages=1; fi
}

run_cluster() {
  local data
  data=$(cluster_folder)
  reject_bitnami_variables
  check_data "$data" cluster
  become_shardlet "$data" "$@"
  warn_of_empty_passwords
  warn_of_compose_variables
  ! has_option --shards || warn_of_ignored "the command has --shards." SHARDS
  ! has_option --members || warn_of_ignored "the command has --members." MEMBERS
  ! has_option --regions || warn_of_ignored "the command has --regions." REGIONS
  pass_faults_to_launcher "$@"
  arguments=(shardlet up --data "$data" --forgetSettings ${SHARDS:+--shards "$SHARDS"} ${MEMBERS:+--members "$MEMBERS"} "${@:2}")
  [[ -z ${REGIONS:-} ]] || has_option --regions || arguments+=(--regions "$REGIONS")
  [[ -z $root_name ]] || has_option --auth || arguments+=(--auth)
  count_ready_messages has_cluster_data "$data"
  if needs_initialization "$data" has_cluster_data "$data"; then initialize_cluster "$data"; fi
  has_option --restart || arguments+=(--restart)
  has_option --bind || arguments+=(--bind 0.0.0.0)
  has_option --liveViewForwarded || arguments+=(--liveViewForwarded)
  SHARDLET_READY_MESSAGES=$ready_messages exec "${arguments[@]}"
}

# Turns the variables into options. They come first, so that the user's own values take precedence.
add_parameters() {
  unset MONGO{,DB}_INITDB_ROOT_{USERNAME,PASSWORD}
  read_switch SHARDLET_NOSCRIPTING
  [[ $switch == 1 ]] || unset SHARDLET_NOSCRIPTING # A daemon obeys any value.
  read_faults "${arguments[*]}"
  [[ -z $faults_parameter ]] || arguments=("${arguments[0]}" --setParameter "$faults_parameter" "${arguments[@]:1}")
  read_switch REALISTIC
  [[ -z $switch ]] || arguments=("${arguments[0]}" --setParameter "realisticFailures=$switch" "${arguments[@]:1}")
  read_switch ROLLBACKS
  [[ $switch != 1 ]] || arguments=("${arguments[0]}" --setParameter rollbacks=1 "${arguments[@]:1}")
}

run_server() {
  local data
  data=$(setting dbpath dbPath)
  if [[ -z $data ]]; then
    if has_role configsvr; then data=/data/configdb; else data=/data/db; fi
    arguments+=(--dbpath "$data")
  fi
  check_data "$data" server
  select_server_user
  become_shardlet "$data" "$@"
  warn_of_empty_passwords
  warn_of_cluster_variables
  has_option --bind_ip_all || [[ -n $(setting bind_ip bindIp)$(setting bind_ip_all bindIpAll) ]] || arguments+=(--bind_ip_all)
  require_root_login
  count_ready_messages has_server_data "$data"
  if needs_initialization "$data" has_server_data "$data"; then initialize_server "$data"; fi
  add_regions
  add_parameters
  SHARDLET_READY_MESSAGES=$ready_messages exec "${arguments[@]}"
}

# Splits the options as a shell would. podman-compose would turn a variable in the command into a single argument.
add_member_options() {
  local words
  [[ ${SHARDLET_MEMBER_OPTIONS:-} == *[![:space:]]* && ${arguments[0]} != *mongos ]] || return 0
  words=$(xargs printf '%s\n' <<<"$SHARDLET_MEMBER_OPTIONS") || fail "MEMBER_OPTIONS has an unmatched quote."
  mapfile -t -O ${#arguments[@]} arguments <<<"$words"
}

# Turns REGIONS into an option. The routers of compose.yaml are dealt out in the order of their list.
add_regions() {
  local regions routers i
  if [[ -z ${REGIONS:-} ]] || has_option --regions --region; then return; fi
  if has_option --initiate; then arguments+=(--regions "$REGIONS") && return; fi
  IFS=, read -ra regions <<<"$REGIONS"
  IFS=, read -ra routers <<<"${SHARDLET_COMPOSE_ROUTERS:-}"
  for i in "${!routers[@]}"; do
    if [[ ${routers[i]%:*} == "$HOSTNAME" ]]; then arguments+=(--region "${regions[i % ${#regions[@]}]}") && return; fi
  done
  say "REGIONS is ignored, because the command has no --initiate. Give a router the option --region."
}

# Runs mongos, shardd or configsvr with the given options.
run_daemon() {
  add_member_options
  select_server_user
  become_shardlet "$(option_value --dbpath)" "$@"
  warn_of_cluster_variables
  [[ -z $(init_scripts) ]] || say "The files in $INIT_FOLDER are ignored: only mongod and the default cluster run them."
  use_shared_key
  require_root_login
  add_regions
  add_parameters
  exec "${arguments[@]}"
}

# A client or a shell that runs with the service's variables gets no warning.
run_other() {
  if [[ $* =~ $STARTS_SERVER && $* != *entrypoint.sh* ]]; then
    [[ ${BASH_REMATCH[2]} == shardlet* ]] ||
      warn_of_ignored "the container's own command starts the server. Run it through docker-entrypoint.sh." FAULTS REALISTIC ROLLBACKS
    warn_of_ignored "the container has a command of its own. Only the default command and 'cluster' read it." SHARDS MEMBERS REGIONS
  fi
  unset SHARDLET_ENTRY_POINT
  exec "$@"
}

hide_arguments "$@"
set -- "${arguments[@]}"
[[ $# -gt 0 ]] || set -- cluster
[[ $1 != -* ]] || set -- mongod "$@"
arguments=("$@")
if has_option --help -h --version && [[ $1 != cluster ]]; then exec "$@"; fi
# The server fails if a variable asks for a password that is not in force. This variable selects its advice.
export SHARDLET_ENTRY_POINT=image
[[ -z ${SHARDLET_KEY_FILE:-} ]] || SHARDLET_ENTRY_POINT=compose
case ${1##*/} in
  cluster) read_root_user; run_cluster "$@" ;;
  mongod) read_root_user; run_server "$@" ;;
  mongos | shardd | configsvr) read_root_user; run_daemon "$@" ;;
  *) run_other "$@" ;;
esac
