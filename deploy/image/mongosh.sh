#!/bin/bash
# `mongosh` and `mongo` in the container image. It waits for the initialization scripts, so that a health check does not
# take their temporary server for the real one.
# shellcheck source=deploy/image/common.sh
. /usr/lib/shardlet/image/common.sh
while is_initializing && [[ -z ${SHARDLET_INITIALIZING:-} ]]; do sleep 0.2; done
# mongosh writes its logs and settings to the home folder, which a user given with --user does not have.
[[ -w ${HOME:-} ]] || export HOME=${INITIALIZING%/*}
exec /opt/mongosh/node /opt/mongosh/node_modules/mongosh/bin/mongosh.js "$@"
