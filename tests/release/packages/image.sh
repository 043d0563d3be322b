#!/usr/bin/env bash
# The container images, used as MongoDB's image is used. This needs a Docker engine, so `make test` does not run it.
#
#   tests/release/packages/image.sh FULL_IMAGE SLIM_IMAGE [CASE...]
set -euo pipefail
full=$1 slim=$2
shift 2
name=shardlet-image-test-$$
work=$(mktemp -d)
chmod 755 "$work"
root=(-e MONGO_INITDB_ROOT_USERNAME=root -e 'MONGO_INITDB_ROOT_PASSWORD=-se cret')
login=(--username=root '--password=-se cret' --authenticationDatabase=admin)
scripts=(-v "$work/init:/docker-entrypoint-initdb.d:ro" -e MONGO_INITDB_DATABASE=app)

remove() { docker rm -fv "$name" >/dev/null 2>&1 || true; }
reset() {
  remove
  docker volume rm -f "$name" >/dev/null
  rm -rf "$work/init"
  mkdir -m 755 "$work/init"
}
trap 'reset; rm -rf "$work"' EXIT

fail() {
  docker logs --tail 20 "$name" >&2 || true
  echo "FAILED  $*" >&2
  exit 1
}

# await_server [PORT]: waits until the container's real server listens on all addresses.
await_server() {
  for _ in {1..600}; do
    [[ $(docker inspect -f '{{.State.Running}}' "$name") == true ]] || fail "the container has exited"
    if docker exec "$name" sh -c "/usr/lib/shardlet/image/health.sh && grep -q ' 00000000:$(printf %04X "${1:-27017}") 0*:0000 0A' /proc/net/tcp" >/dev/null 2>&1; then return; fi
    sleep 1
  done
  fail "the server did not start"
}

start() {
  docker run -d --name "$name" "$@" >/dev/null
  await_server
}

# prints EXPECTED SCRIPT [OPTION...]: checks what mongosh prints for the script.
prints() {
  local got
  got=$(docker exec "$name" mongosh --quiet "${@:3}" app --eval "$2" 2>&1) || true
  [[ $got == *"$1"* ]] || fail "$2 printed '$got', not '$1'"
}

# rejects MESSAGE ARGUMENT...: checks that `docker run` fails with the message.
rejects() {
  local got
  if got=$(timeout 300 docker run --name "$name" "${@:2}" 2>&1); then fail "docker run ${*:2} succeeded"; fi
  [[ $got == *"$1"* ]] || fail "docker run ${*:2} printed '$got', not '$1'"
  remove
}

case_realistic() {
  local command
  for command in cluster mongod 'shardd --replSet sh1 --dbpath /data --port 27017 --bind_ip_all' 'shardlet up --temporary --bind 0.0.0.0'; do
    # shellcheck disable=SC2086 # the command has several words
    start -e REALISTIC=1 "$full" $command
    prints true 'db.adminCommand({getParameter: 1, realisticFailures: 1}).realisticFailures'
    remove
    # shellcheck disable=SC2086
    start -e ROLLBACKS=yes "$full" $command
    prints 'true true' 'const p = db.adminCommand({getParameter: "*"}); print(p.rollbacks, p.realisticFailures)'
    remove
  done
}

case_cluster() {
  echo 'db.items.insertOne({})' >"$work/init/1.js"
  # shellcheck disable=SC2016
  echo '"${mongo[@]}" "$MONGO_INITDB_DATABASE" --eval "db.items.insertOne({})"' >"$work/init/2.sh"
  start -v "$name:/data/db" "${scripts[@]}" "${root[@]}" "$full"
  docker stop "$name" >/dev/null
  remove
  start -v "$name:/data/db" "${scripts[@]}" "${root[@]}" "$full"
  prints 'isdbgrid 2' 'print(db.hello().msg, db.items.countDocuments())' "${login[@]}"
  docker exec "$name" shardlet kill sh1 >/dev/null
  remove
  rejects 'contains a sharded cluster' -v "$name:/data/db" "$full" mongod
}

# The host's ports 27017 to 27019 may be in use, so the documented command runs with other ports.
case_plain_set() {
  local port=$((26000 + $$ % 300 * 3)) uri
  local options=(-e SHARDS=0 -v "$name:/data/db" "${scripts[@]}" "${root[@]}") ports=$port-$((port + 2))
  echo 'db.items.insertOne({})' >"$work/init/1.js"
  start "${options[@]}" "$full"
  docker stop "$name" >/dev/null
  remove
  docker run -d --name "$name" "${options[@]}" -p "127.0.0.1:$ports:$ports" "$full" cluster --port "$port" >/dev/null
  await_server "$port"
  uri="mongodb://127.0.0.1:$port,127.0.0.1:$((port + 1)),127.0.0.1:$((port + 2))/app?replicaSet=rs0"
  for count in 2 3; do
    [[ $(docker run --rm --network host "$full" mongosh --quiet "${login[@]}" "$uri" --eval 'db.items.insertOne({}); db.items.countDocuments()') == "$count" ]] ||
      fail "a client on the host did not write document $count"
    docker exec "$name" shardlet kill rs0-primary >/dev/null
  done
  remove
  rejects 'contains a whole replica set' -v "$name:/data/db" "$full" mongod
}

case_server() {
  echo 'db.items.insertOne({})' >"$work/init/1.js"
  start -v "$name:/data/db" "${scripts[@]}" "${root[@]}" "$full" mongod --quiet
  docker restart "$name" >/dev/null
  await_server
  prints 'Unauthorized 1' "try { db.items.findOne() } catch (e) { db.getSiblingDB('admin').auth('root', '-se cret'); print(e.codeName, db.items.countDocuments()) }"
}

# Starts a replica set member with a key file that only root can read, as Testcontainers does.
start_with_key() {
  (umask 077 && echo 1111111111 >"$work/key.txt")
  docker create --name "$name" "$@" "${root[@]}" "$full" --replSet rs0 --keyFile /data/db/key.txt >/dev/null
  docker cp -q "$work/key.txt" "$name:/data/db/"
  docker start "$name" >/dev/null
  await_server
}

case_replica_set() {
  start_with_key
  prints 'rs0 1' 'rs.initiate(); while (!db.hello().isWritablePrimary) sleep(100); sleep(1000);
    print(rs.status().set, db.getSiblingDB("admin").system.users.countDocuments())' "${login[@]}"
}

case_replica_set_with_scripts() {
  echo 'db.items.insertOne({})' >"$work/init/1.js"
  start_with_key --hostname mongo "${scripts[@]}"
  prints 'localhost:27017 1' 'rs.initiate({_id: "rs0", members: [{_id: 1, host: "localhost:27017"}]});
    while (!db.hello().isWritablePrimary) sleep(100); print(db.hello().me, db.items.countDocuments())' "${login[@]}"
  prints 'already initialized' 'rs.initiate()' "${login[@]}"
}

primary='while (!db.hello().isWritablePrimary) sleep(100);'

# piped EXPECTED INPUT: checks the whole output of the legacy shell.
piped() {
  local got
  got=$(docker exec -i "$name" mongo --quiet <<<"$2" 2>&1) || true
  [[ $got == "$1" ]] || fail "$2 printed '$got', not '$1'"
}

case_legacy_shell() {
  start "$full" --replSet rs0
  piped 0 'rs.status().ok'
  piped NotYetInitialized $'try {\n  rs.status()\n} catch (e) { e.codeName }'
  for _ in 1 2; do piped 1 'rs.initiate().ok || rs.status().ok'; done
  local got script='print(rs.initiate().codeName)'
  got=$(docker exec "$name" bash -c "echo '$script' >/tmp/a.js; mongo --quiet /tmp/a.js && mongo admin --quiet --eval '$script'" 2>&1) || true
  [[ $got == $'AlreadyInitialized\nAlreadyInitialized' ]] || fail "a script of the legacy shell printed '$got'"
}

# The set follows its container's random name until the user chooses a name.
case_new_container() {
  local server=(-v "$name:/data/db" "${scripts[@]}" "$full" --replSet rs0)
  echo 'db.items.insertOne({})' >"$work/init/1.js"
  start "${server[@]}"
  prints true "rs.initiate(); $primary true"
  remove
  start "${server[@]}"
  prints "$(docker inspect -f '{{.Config.Hostname}}' "$name"):27017 1" "$primary print(db.hello().hosts[0], db.items.countDocuments())"
  prints 'localhost:27017' 'const c = rs.conf(); c.members[0].host = "localhost:27017"; rs.reconfig(c, {force: true}); print(db.hello().me)'
  remove
  start "${server[@]}"
  prints 'localhost:27017 1' "$primary print(db.hello().me, db.items.countDocuments())"
}

case_server_becomes_set() {
  start -v "$name:/data/db" "${root[@]}" "$full" mongod
  prints 'true' 'db.items.insertOne({}).acknowledged' "${login[@]}"
  remove
  start_with_key -v "$name:/data/db" --hostname mongo
  prints 'mongo:27017 2' "rs.initiate(); $primary db.items.insertOne({}); print(db.hello().me, db.items.countDocuments())" "${login[@]}"
  remove
  start -v "$name:/data/db" "${root[@]}" "$full" mongod
  prints 'false 3' 'db.items.insertOne({}); print("setName" in db.hello(), db.items.countDocuments())' "${login[@]}"
}

case_failed_script() {
  echo false >"$work/init/1.sh"
  rejects '1.sh failed' -v "$name:/data/db" "${scripts[@]}" "$slim" mongod
  rejects 'did not finish' -v "$name:/data/db" "${scripts[@]}" "$slim" mongod
}

# Version 0.1 kept its cluster directly in /data.
case_old_volume() {
  start -v "$name:/data" --user 10001:10001 "$slim" shardlet up --bind 0.0.0.0 --data /data --shards 3
  docker stop "$name" >/dev/null
  remove
  start -v "$name:/data" "$slim"
  [[ $(docker exec "$name" shardlet status) == *sh3* ]] || fail "the cluster in /data was not opened"
}

# The program must find all its libraries in its own folder, because the slim image has no others.
case_libraries() {
  local maps
  start "$full" mongod
  prints '1 1' 'const p = {type: "Point", coordinates: [2, 48]}; db.c.createIndex({p: "2dsphere"}); db.c.insertOne({p});
    print(db.c.find({p: {$near: {$geometry: p}}}).itcount(), db.c.find({$where: "this.p"}).itcount())'
  prints 'GCC 16.' 'db.serverBuildInfo().buildEnvironment.cc'
  maps=$(docker exec --user shardlet "$name" cat /proc/1/maps)
  ! grep -v /usr/lib/shardlet/lib/ <<<"$maps" | grep '\.so' || fail "the server has loaded a library of the base image"
}

case_copied_program() {
  local version
  printf '%s\n' 'FROM scratch' "COPY --from=$slim /usr/lib/shardlet/ /usr/lib/shardlet/" | docker build -q -t "$name" - >/dev/null
  version=$(docker run --rm "$name" /usr/lib/shardlet/bin/mongod --version) || true
  docker rmi "$name" >/dev/null
  [[ $version == 'db version'* ]] || fail "the program does not run in another image"
}

case_slim() {
  [[ $(docker image inspect -f '{{.Size}}' "$slim") -le 70000000 ]] || fail "the slim image is larger than 70 MB"
  start --user 1234 -v "$name:/data/db" "$slim" --replSet rs0
  remove
  rejects 'contains the data of a single server' -v "$name:/data/db" "$slim"
  start --entrypoint sh "$slim" -c 'echo 1111111111 >/key && chmod 400 /key && chown 999:999 /key &&
    exec docker-entrypoint.sh mongod --replSet rs0 --keyFile /key'
  remove
  printf 'storage:\r\n  dbPath: "/data/configdb" # comment\r\n' >"$work/init/mongod.conf"
  start -v "$work/init:/conf:ro" "$slim" --config /conf/mongod.conf
  docker exec "$name" test -e /data/configdb/raft.sqlite || fail "the configuration file's dbPath was not used"
  remove
  rejects 'or neither' -e MONGO_INITDB_ROOT_USERNAME=root "$slim"
  touch "$work/init/1.js"
  rejects 'needs mongosh' "${scripts[@]}" "$slim"
}

healthy() { docker exec "$name" /usr/lib/shardlet/image/health.sh >/dev/null 2>&1; }

# kill_daemon FILE: kills the process whose id is in the file, as the kernel does at the memory limit.
kill_daemon() { docker exec "$name" sh -c "kill -9 \$(cat $1)" && sleep 0.3; }

case_health() {
  local command
  start --init "$slim" cluster --restart=false
  docker exec "$name" shardlet kill sh1 >/dev/null
  healthy || fail "a daemon that was killed on request made the cluster unhealthy"
  kill_daemon /data/db/sh2.pid
  ! healthy || fail "a cluster with a dead shard is healthy"
  remove
  start "$slim"
  kill_daemon /data/db/sh2.pid
  await_server
  [[ $(docker exec "$name" shardlet status) != *killed* ]] || fail "the dead shard was not restarted"
  remove
  for command in 'sleep 600; mongod' 'sleep 600; docker-entrypoint.sh' 'mongod --dbpath /absent; exec sleep 600' \
    "echo 'sleep 600; mongo''d' >/tmp/start; cd /tmp; exec sh start"; do
    docker run -d --name "$name" --entrypoint sh "$slim" -c "$command" >/dev/null
    sleep 1
    ! healthy || fail "the container is healthy before its daemon starts: $command"
    remove
  done
  docker run -d --init --name "$name" "$slim" sh -c 'sleep 600; mongosh --host mongos' >/dev/null
  sleep 1
  healthy || fail "a container that runs no daemon is unhealthy"
  docker exec -d "$name" mongod --bind_ip_all --dbpath /data/db
  docker exec "$name" mongod --port 27020 --dbpath /data/configdb --fork --logpath /tmp/log --pidfilepath /tmp/pid >/dev/null
  await_server
  kill_daemon /tmp/pid
  ! healthy || fail "a container with a dead server is healthy"
}

# Each command must work or fail with ExceededMemoryLimit. mongosh runs in another container, because it needs more memory.
case_small_container() {
  start --memory 64m --memory-swap 64m "$slim" cluster --restart=false
  docker run --rm --network "container:$name" "$full" mongosh --quiet app --eval '
    const attempt = command => { try { command() } catch (e) { if (e.code !== 146) throw e } };
    for (const megabytes of [15, 8, 3]) {
      const pad = crypto.randomBytes(megabytes << 19).toString("hex"), session = db.getMongo().startSession();
      attempt(() => db.c.insertOne({pad}));
      attempt(() => db.c.findOneAndUpdate({}, {$set: {pad, n: 1}}, {upsert: true}));
      attempt(() => session.withTransaction(() => session.getDatabase("app").c.insertOne({pad})));
      attempt(() => db.c.find().toArray());
    }
    db.small.insertMany(Array.from({length: 12000}, () => ({pad: "x".repeat(1000)})))' >/dev/null || fail "a large document caused another error"
  healthy || fail "a large document got a daemon killed"
}

case_tools() {
  echo '[{"_id": 1}, {"_id": 2}]' >"$work/init/data.json"
  echo 'mongoimport --db app --collection items --jsonArray --file docker-entrypoint-initdb.d/data.json' >"$work/init/1.sh"
  echo 'db.items.insertOne({})' >"$work/init/2.js"
  start --read-only "${scripts[@]}" "$full" mongod
  docker exec "$name" bash -c 'set -eo pipefail; type openssl gosu jq ps pgrep >/dev/null
    mongodump --quiet --db app --archive | mongorestore --quiet --archive --nsFrom "app.*" --nsTo "copy.*"
    [[ $(mongoexport --quiet --db copy --collection items --jsonArray | jq length) == 3 ]]' || fail "the database tools do not work"
}

case_interrupted_initialization() {
  echo 'touch /data/db/script-ran' >"$work/init/1.sh"
  rejects 'did not start for the initialization' -v "$name:/data/db" "${scripts[@]}" "$slim" mongod --setParameter noSuchParameter=1
  start -v "$name:/data/db" "${scripts[@]}" "$slim" mongod
  docker exec "$name" test -e /data/db/script-ran || fail "the script did not run on the second start"
}

case_users() {
  rejects 'chown -R 1234' --user 1234 -v "$work/init:/data/db" "$slim"
  rejects 'with --user 10001' --cap-drop ALL "$slim"
  start --user 1234 --cap-drop ALL "$slim"
  remove
  start --user 1234 "$slim"
  docker exec -u root "$name" shardlet status >/dev/null || fail "root does not find the cluster of another user"
}

case_paths() {
  start --entrypoint /usr/bin/mongod "$slim" --replSet rs0 --bind_ip_all
  remove
  start --entrypoint /usr/bin/mongod "$full" --replSet rs0 --bind_ip_all
  for program in mongos mongosh mongo; do
    docker exec "$name" "/usr/bin/$program" --version >/dev/null || fail "/usr/bin/$program does not run"
  done
}

case_bitnami() {
  for variable in MONGODB_SHARDING_MODE MONGODB_REPLICA_SET_MODE MONGODB_ROOT_PASSWORD; do
    rejects "$variable is a variable of Bitnami" -e "$variable=value" "$slim"
  done
  start -e MONGODB_ROOT_PASSWORD=value "${root[@]}" "$slim"
  remove
  rejects 'add --noauth' -e MONGODB_ROOT_PASSWORD=value "$slim" mongod
  start -e MONGODB_ROOT_PASSWORD=value "$slim" mongod --noauth
}

[[ $# -gt 0 ]] || set -- legacy_shell paths bitnami health small_container tools interrupted_initialization users libraries copied_program slim old_volume failed_script server replica_set replica_set_with_scripts new_container server_becomes_set cluster plain_set realistic
for case; do
  reset
  "case_$case"
  echo "ok      $case"
done
