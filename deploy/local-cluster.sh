#!/usr/bin/env bash
# What `make run`, `make stop` and `make revive` call: build/shardlet, with its settings from the environment.
#
#   deploy/local-cluster.sh start   runs until Ctrl-C or `stop`
#   deploy/local-cluster.sh stop    ends every process of a running one, and says so
#   deploy/local-cluster.sh revive  starts those daemons of a running one again that have ended
#
# PORT (of the router, 27017; 0: a free one), DATA (data), BIN (build), SHARDS (2), MEMBERS (of the config set and of each
# shard, 1 to 7; 1), ROUTERS (1), BIND (the router's addresses, 127.0.0.1). Further routers take the ports before PORT, and the
# other daemons take the ports after it. SHARDS=0 starts a plain replica set, which has 3 members by default.
# REGIONS, such as us,eu,ap, deals out the members and the routers.
# REALISTIC, ROLLBACKS and FAULTS are 0 or 1, and the data directory keeps them. A root password turns on access control.
set -euo pipefail
root=$(realpath "$(dirname "$0")/..")
bin=${BIN:-$root/build}
[[ -d $bin ]] || bin=$root/$bin
data=${DATA:-$root/data}
data=${data#"$PWD/"}
program=$bin/shardlet
[[ -x $program ]] || program=$root/build/shardlet # BIN may have the daemons alone
[[ -x $program ]] || { echo "$program is missing: build first (make)" >&2; exit 1; }

case ${1:-} in
  start)
    exec "$program" up --as-make --programs "$bin" --data "$data" ${PORT:+--port "$PORT"} ${SHARDS:+--shards "$SHARDS"} \
      ${MEMBERS:+--members "$MEMBERS"} ${ROUTERS:+--routers "$ROUTERS"} ${BIND:+--bind "$BIND"} \
      ${REGIONS:+--regions "$REGIONS"} \
      ${REALISTIC:+"--realistic=$REALISTIC"} ${ROLLBACKS:+"--rollbacks=$ROLLBACKS"} \
      ${FAULTS:+--setParameter "enableTestCommands=$FAULTS"}
    ;;
  stop) exec "$program" down --data "$data" ;;
  revive) exec "$program" revive --data "$data" ;;
  *) sed -n '2,12p' "$0"; exit 2 ;;
esac
