# Definitions that the scripts of the container image share.
# shellcheck shell=bash

# This file exists while the initialization scripts run.
# shellcheck disable=SC2034
INITIALIZING=/tmp/shardlet-initializing

# The user that servers run as. It is also the id of that user's group.
server_uid=10001

say() { echo "shardlet: $*" >&2; }

fail() {
  say "$@"
  exit 1
}

# as_shardlet COMMAND...: replaces this process, which must be root's, with the command as the server's user.
as_shardlet() {
  local program
  program=$(command -v "$1")
  HOME=/home/shardlet exec busybox nsenter --no-fork -S $server_uid -G $server_uid -- "$program" "${@:2}"
}

# Prints the default cluster's data folder. A volume that version 0.1 wrote has the cluster directly in /data.
cluster_folder() {
  if [[ -e /data/cluster.shape && ! -e /data/db/cluster.shape ]]; then echo /data; else echo /data/db; fi
}

has_server_data() { [[ -e $1/raft.sqlite ]]; }
