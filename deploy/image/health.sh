#!/bin/bash
# The image's health check. A cluster is healthy if all its daemons run. A single server is healthy once it is initialized.
# shellcheck source=deploy/image/common.sh
. /usr/lib/shardlet/image/common.sh
[[ ! -e $INITIALIZING ]] || exit 1
case $(</proc/1/comm) in
  entrypoint.sh) exit 1 ;;
  shardlet) exec shardlet status ;;
esac
