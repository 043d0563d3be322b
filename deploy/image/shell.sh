#!/bin/bash
# The entry point of the compose service `shell`. It runs mongosh on the hosts in ROUTERS, unless the arguments name a server.
# If the cluster has a password, it logs in as the root user, unless the arguments name a user or a connection string.
set -euo pipefail
# shellcheck source=deploy/image/common.sh
. /usr/lib/shardlet/image/common.sh
[[ ${1:-} != mongosh ]] || shift
hosts=${ROUTERS:-} login=${ROUTERS:-}
[[ ! ${1:-} =~ ^[[:alnum:]._-]+:[0-9]+ ]] || hosts=
for word; do
  case $word in --host | --host=* | --nodb | mongodb://* | mongodb+srv://*) hosts= ;; esac
  case $word in -u | --username | --username=* | --nodb | mongodb*://*) login= ;; esac
done
# mongosh has no function that reads a rollback file. This path lets a script call require('bson').
export NODE_PATH=${NODE_PATH:+$NODE_PATH:}/opt/mongosh/node_modules
# The title removes the arguments, which may contain a password, from the process list.
node=(/opt/mongosh/node --title=mongosh)
if [[ -n $login ]]; then
  read_secret MONGO_INITDB_ROOT_USERNAME
  read_secret MONGO_INITDB_ROOT_PASSWORD
fi
if [[ -n $login && -n ${MONGO_INITDB_ROOT_PASSWORD:-} ]]; then
  pass_password_to_mongosh "$MONGO_INITDB_ROOT_PASSWORD"
  quote_for_mongosh "${MONGO_INITDB_ROOT_USERNAME:-}"
  set -- --username="$quoted" --authenticationDatabase=admin "$@"
fi
exec "${node[@]}" /opt/mongosh/node_modules/mongosh/bin/mongosh.js ${hosts:+--host "$hosts"} "$@"
