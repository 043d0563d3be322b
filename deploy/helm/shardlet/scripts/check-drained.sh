#!/bin/bash
# Fails if an upgrade or a rollback would delete the pods of a shard that still belongs to the cluster.
#
#   check-drained.sh PREFIX SHARDS
set -euo pipefail
prefix=${1//-/_} shards=$2 status=''

# Kubernetes sets a variable for each Service. If no shard would be deleted, the cluster need not be working.
for ((n = shards + 1; ; n++)); do
  [[ -v ${prefix^^}_SH${n}_0_SERVICE_HOST ]] || exit 0
  if [[ -z $status ]] && ! status=$(shardlet status --json); then
    echo "Cannot verify that the shard sh$n was drained, because 'shardlet status' fails. Repair the cluster first."
    exit 1
  fi
  if [[ $status == *"$1-sh$n-"* ]]; then
    echo "shards=$shards would delete the shard sh$n, which still belongs to the cluster. Nothing was changed."
    echo "Drain it first: repeat db.adminCommand({removeShard: 'sh$n'}) until its state is 'completed', and run"
    echo "movePrimary for each database in dbsToMove. See 'Removing a shard' in deploy/docs/kubernetes.md."
    exit 1
  fi
done
