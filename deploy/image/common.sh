# Definitions that the scripts of the container image share.
# shellcheck shell=bash

# This file exists while the initialization scripts run. A read-only root has no writable /tmp.
INITIALIZING=/tmp/shardlet-initializing
[[ -w /tmp ]] || INITIALIZING=/dev/shm/shardlet-initializing
is_initializing() { [[ -e $INITIALIZING ]]; }

# Matches a command that starts a server.
# shellcheck disable=SC2034 # the other scripts use it
STARTS_SERVER='(^|[^[:alnum:]_-])(mongo[ds]|shardd|configsvr|shardlet (up|test))([[:space:];&]|$)'

# The user that servers run as. It is also the id of that user's group.
server_uid=10001

say() { echo "shardlet: $*" >&2; }

fail() {
  say "$@"
  exit 1
}

# hide_arguments ARGUMENT...: sets the array `arguments` to the script's arguments. Bash cannot change its entry in the process
# list. If an argument may contain a password, this function therefore restarts the script with the arguments in its environment.
# shellcheck disable=SC2034 # the caller uses the array
hide_arguments() {
  local text=" $*"
  arguments=("$@")
  if [[ $# -eq 0 && -n ${SHARDLET_HIDDEN_ARGUMENTS:-} ]]; then
    eval "arguments=($SHARDLET_HIDDEN_ARGUMENTS)"
    unset SHARDLET_HIDDEN_ARGUMENTS
  elif [[ ${text,,} =~ password|://.*@|\ -p ]]; then
    SHARDLET_HIDDEN_ARGUMENTS=${*@Q} exec "$0"
  fi
}

# as_shardlet COMMAND...: replaces this process, which must be root's, with the command as the server's user. The
# variable server_gid selects another group.
as_shardlet() {
  local program ids=(-S "$server_uid" -G "${server_gid:-$server_uid}")
  program=$(command -v "$1")
  busybox nsenter --no-fork "${ids[@]}" -- true 2>/dev/null ||
    fail "Root cannot become user $server_uid without the capabilities SETUID and SETGID. Start the container with --user $server_uid."
  HOME=/home/shardlet exec busybox nsenter --no-fork "${ids[@]}" -- "$program" "${@:2}"
}

# read_switch NAME: sets `switch` to 0 or 1, as the variable NAME says. It is empty if that variable is not set.
read_switch() {
  local given=${!1:-}
  case ${given,,} in
    '') switch= ;;
    0 | false | no | off) switch=0 ;;
    1 | true | yes | on) switch=1 ;;
    *) fail "$1 must be 0 or 1, and not '$given'." ;;
  esac
}

# read_faults OPTIONS: sets `faults_parameter` to the server parameter for FAULTS. It is empty if FAULTS is not set, or if the
# text OPTIONS sets that parameter itself.
read_faults() {
  local opposites=('1|true' '0|false')
  read_switch FAULTS
  faults_parameter=${switch:+enableTestCommands=$switch}
  [[ -n $switch ]] || return 0
  [[ ! $1 =~ enableTestCommands=(${opposites[switch]}) ]] || say "FAULTS=$FAULTS is ignored, because ${BASH_REMATCH[0]} is set."
  [[ $1 != *enableTestCommands=* ]] || faults_parameter=
}

# read_secret NAME: sets the variable NAME from its other spellings, or from the file that NAME_FILE names.
read_secret() {
  local value
  value=$(/usr/lib/shardlet/bin/shardlet --printVariable "$1" && echo .) || exit 1 # The dot preserves a final line break.
  [[ $value == . ]] || export "$1=${value%.}"
  unset "$1_FILE"
}

# quote_for_mongosh TEXT: sets `quoted` to the form in which mongosh accepts the text as the value of an option. mongosh
# removes one pair of quotes around a value, so a text that begins and ends with a quote needs a second pair.
quote_for_mongosh() {
  if [[ $1 == [\"\']* && ${1:0:1} == "${1: -1}" ]]; then quoted=\"$1\"; else quoted=$1; fi
}

# pass_password_to_mongosh PASSWORD: extends the command in the array `node`, without showing the password in the process list.
pass_password_to_mongosh() {
  local quoted
  quote_for_mongosh "$1"
  export SHARDLET_SHELL_PASSWORD=$quoted
  node+=(--import 'data:text/javascript,process.argv.splice(2, 0, "--password=" + process.env.SHARDLET_SHELL_PASSWORD)')
}

# pass_faults_to_launcher ARGUMENT...: replaces FAULTS with the variable that `shardlet up` and `shardlet test` read.
pass_faults_to_launcher() {
  read_faults "$* ${SHARDLET_SET_PARAMETER:-}"
  [[ -z $faults_parameter ]] || export SHARDLET_SET_PARAMETER="$faults_parameter;${SHARDLET_SET_PARAMETER:-}"
  unset FAULTS
}

# Prints the default cluster's data folder. A volume that version 0.1 wrote has the cluster directly in /data.
cluster_folder() {
  if has_cluster_data /data && ! has_cluster_data /data/db; then echo /data; else echo /data/db; fi
}

# Prints the process id of `shardlet up` if it runs.
launcher_pid() {
  local process words
  for process in /proc/[0-9]*; do
    mapfile -d '' -n 2 words 2>/dev/null <"$process/cmdline" || continue
    if [[ ${words[0]:-} == */shardlet && ${words[1]:-} == up ]]; then echo "${process#/proc/}" && return; fi
  done
}

has_cluster_data() { [[ -e $1/cluster.shape || -e $1/cfg/raft.sqlite || -e $1/cfg-1/raft.sqlite ]]; }
has_plain_set_data() { [[ -d $1/cluster.shape ]]; }
has_server_data() { [[ -e $1/raft.sqlite ]]; }
