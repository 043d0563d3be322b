#!/bin/bash
# Creates the user and the folders of the container image. deploy/Dockerfile runs it in both variants.
set -euo pipefail
echo 'shardlet:x:10001:10001::/home/shardlet:/bin/bash' >>/etc/passwd
echo 'shardlet:x:10001:' >>/etc/group
mkdir -p /home/shardlet /tmp /data/db /data/configdb
chown 10001:10001 /home/shardlet
# A new volume takes these permissions, so any user given with --user can write to it.
chmod 1777 /tmp /data /data/db /data/configdb
