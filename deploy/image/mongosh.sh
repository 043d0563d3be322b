#!/bin/bash
# `mongosh` and `mongo` in the container image. It waits for the initialization scripts, so that a health check does not
# take their temporary server for the real one.
#
# initialize.sh passes --asRootUser as the first argument. mongosh then gets the root user's password from the environment.
# shellcheck source=deploy/image/common.sh
. /usr/lib/shardlet/image/common.sh
hide_arguments "$@"
while is_initializing && [[ -z ${SHARDLET_INITIALIZING:-} ]]; do sleep 0.2; done
# mongosh writes its logs and settings to the home folder, which a user given with --user does not have.
[[ -w ${HOME:-} ]] || export HOME=${INITIALIZING%/*}
# mongosh removes its arguments from the process list only after it has loaded. The title removes them at once.
node=(/opt/mongosh/node --title=mongosh)
if [[ ${arguments[0]:-} == --asRootUser ]]; then
  arguments=("${arguments[@]:1}")
  node+=(--import 'data:text/javascript,process.argv.splice(2, 0, "--password=" + process.env.MONGO_INITDB_ROOT_PASSWORD)')
fi
exec "${node[@]}" /opt/mongosh/node_modules/mongosh/bin/mongosh.js "${arguments[@]}"
