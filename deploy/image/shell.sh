#!/bin/bash
# The entry point of the compose service `shell`. It runs mongosh on the hosts in ROUTERS, unless the arguments name a server.
set -euo pipefail
[[ ${1:-} != mongosh ]] || shift
hosts=${ROUTERS:-}
[[ ! ${1:-} =~ ^[[:alnum:]._-]+:[0-9]+ ]] || hosts=
for word; do
  case $word in --host | --host=* | --nodb | mongodb://* | mongodb+srv://*) hosts= ;; esac
done
# mongosh has no function that reads a rollback file. This path lets a script call require('bson').
export NODE_PATH=${NODE_PATH:+$NODE_PATH:}/opt/mongosh/node_modules
# The title removes the arguments, which may contain a password, from the process list.
exec /opt/mongosh/node --title=mongosh /opt/mongosh/node_modules/mongosh/bin/mongosh.js ${hosts:+--host "$hosts"} "$@"
