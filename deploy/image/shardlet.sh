#!/bin/bash
# `shardlet` in the container image. Root in a container may not inspect another user's processes, so a command such as
# `docker exec CONTAINER shardlet status` would not find the cluster. This script therefore runs it as the cluster's user.
# shellcheck source=deploy/image/common.sh
. /usr/lib/shardlet/image/common.sh
# The temporary server of the initialization listens on the address that the probe checks.
if [[ ${1:-} == ready && -z ${SHARDLET_INITIALIZING:-} ]] && is_initializing; then fail "The initialization scripts are running."; fi
# The working directory is /, as in MongoDB's image, but the cluster's user cannot write reports there.
[[ $PWD != / ]] || cd /data || exit
read_switch REALISTIC
[[ -z $switch ]] || export SHARDLET_REALISTIC=${SHARDLET_REALISTIC:-$switch}
read_switch ROLLBACKS
[[ -z $switch ]] || export SHARDLET_ROLLBACKS=${SHARDLET_ROLLBACKS:-$switch}
[[ ! ${1:-} =~ ^(up|test)$ ]] || pass_faults_to_launcher "$@"
if [[ $EUID -eq 0 ]]; then
  pid=$(launcher_pid)
  # The group must match too, and `--user 1000` alone keeps the group 0.
  [[ -z $pid ]] || server_uid=$(stat -c %u "/proc/$pid") server_gid=$(stat -c %g "/proc/$pid")
  # Without a launcher, `watch` needs no other user, and its report may belong in a folder that only root can write.
  [[ -n $pid || ${1:-} != watch ]] || server_uid=0
  [[ $server_uid == 0 ]] || as_shardlet /usr/lib/shardlet/bin/shardlet "$@"
fi
exec /usr/lib/shardlet/bin/shardlet "$@"
