#!/bin/bash
# `runner` in the container image. The Testcontainers modules for mongodb-atlas-local wait until `runner healthcheck` succeeds.
# shellcheck source=deploy/image/common.sh
. /usr/lib/shardlet/image/common.sh
[[ $* == healthcheck ]] || fail "This image supports only 'runner healthcheck'."
exec /usr/lib/shardlet/image/health.sh --needsDaemon
