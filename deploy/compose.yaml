# A cluster with one container for each daemon: 3 config servers, 2 shards of 3 members, and 2 routers.
# Run these commands in this folder. docs/compose.md describes them, and the variables that a file .env can set.
#
#   docker compose up -d --build --wait
#   docker compose run --rm shardlet status     also watch and the fault commands
#   docker compose run --rm shell               mongosh on the routers;  --host shardlet-sh1a  selects a member
#   docker compose run --rm --service-ports lab   a shell for docs/experiments.md
#   docker compose --profile sh3 up -d --wait   also starts a third replica set, for add-shard
#   docker compose --profile sh3 down           removes all containers;  -v  also deletes the data
#
# The daemons start in any order, because --initiate and --addShards wait for the members that they need. The daemons
# address each other by container name, because `docker network connect` does not restore a service's name.
# Faults are allowed by default, because the ports are published only on loopback.

# A root password turns on access control. The other spellings are passed on so that none is silently ignored.
x-root: &root
  MONGO_INITDB_ROOT_USERNAME: ${MONGO_INITDB_ROOT_USERNAME:-}
  MONGO_INITDB_ROOT_PASSWORD: ${MONGO_INITDB_ROOT_PASSWORD:-}
  MONGO_INITDB_ROOT_USERNAME_FILE: ${MONGO_INITDB_ROOT_USERNAME_FILE:-}
  MONGO_INITDB_ROOT_PASSWORD_FILE: ${MONGO_INITDB_ROOT_PASSWORD_FILE:-}
  MONGODB_INITDB_ROOT_USERNAME: ${MONGODB_INITDB_ROOT_USERNAME:-}
  MONGODB_INITDB_ROOT_PASSWORD: ${MONGODB_INITDB_ROOT_PASSWORD:-}
  MONGODB_INITDB_ROOT_USERNAME_FILE: ${MONGODB_INITDB_ROOT_USERNAME_FILE:-}
  MONGODB_INITDB_ROOT_PASSWORD_FILE: ${MONGODB_INITDB_ROOT_PASSWORD_FILE:-}
  MONGODB_ROOT_PASSWORD: ${MONGODB_ROOT_PASSWORD:-}
  MONGODB_ROOT_PASSWORD_FILE: ${MONGODB_ROOT_PASSWORD_FILE:-}

# The program `shardlet` finds the cluster through these variables, in every container.
x-addresses: &addresses
  <<: *root
  SHARDLET_COMPOSE_ROUTERS: &routers ${CLUSTER:-shardlet}-mongos1:27017,${CLUSTER:-shardlet}-mongos2:27017
  SHARDLET_COMPOSE_CONFIG_SERVERS: ${CLUSTER:-shardlet}-cfg1:27017,${CLUSTER:-shardlet}-cfg2:27017,${CLUSTER:-shardlet}-cfg3:27017
  SHARDLET_COMPOSE_SPARE_SHARD: sh3/${CLUSTER:-shardlet}-sh3a:27017,${CLUSTER:-shardlet}-sh3b:27017,${CLUSTER:-shardlet}-sh3c:27017

x-daemon: &daemon
  image: shardlet:slim
  pull_policy: never # the first service builds it for all
  restart: unless-stopped
  stop_grace_period: 30s
  environment:
    <<: *addresses
    # After `docker kill -s STOP` and `-s CONT`, Docker ignores the restart policy, so the daemon restarts itself.
    SHARDLET_SELF_RESTART: 1
    # The image's entry point turns these variables into options.
    FAULTS: ${FAULTS:-1}
    REALISTIC: ${REALISTIC:-}
    ROLLBACKS: ${ROLLBACKS:-}
    REGIONS: ${REGIONS:-}
    SHARDLET_NOSCRIPTING: ${SHARDLET_NOSCRIPTING:-}
    SHARDLET_MEMBER_OPTIONS: ${MEMBER_OPTIONS:-}
    SHARDLET_KEY_FILE: /var/lib/shardlet/key # generated if there is a password
  volumes: [&key "key:/var/lib/shardlet"]
  healthcheck:
    test: ["CMD", "/usr/lib/shardlet/image/health.sh", "--listensOn", "27017"]
    interval: 10s
    timeout: 168h # the check limits its own time, because it waits for a member that rebuilds indexes
    retries: 3
    start_period: 60s

services:
  cfg1:
    <<: *daemon
    build:
      context: ..
      dockerfile: deploy/Dockerfile
      target: slim
      args:
        MAKE_ARGUMENTS: ${MAKE_ARGUMENTS:-}
    container_name: ${CLUSTER:-shardlet}-cfg1
    hostname: ${CLUSTER:-shardlet}-cfg1
    command: &cfg >-
      configsvr --replSet cfg --dbpath /data --port 27017 --bind_ip_all
      --setParameter failoverTimeMillis=${FAILOVER_MILLIS:-0}
      --initiate ${CLUSTER:-shardlet}-cfg1:27017,${CLUSTER:-shardlet}-cfg2:27017,${CLUSTER:-shardlet}-cfg3:27017
    volumes: ["cfg1:/data", *key]

  cfg2:
    <<: *daemon
    container_name: ${CLUSTER:-shardlet}-cfg2
    hostname: ${CLUSTER:-shardlet}-cfg2
    command: *cfg
    volumes: ["cfg2:/data", *key]

  cfg3:
    <<: *daemon
    container_name: ${CLUSTER:-shardlet}-cfg3
    hostname: ${CLUSTER:-shardlet}-cfg3
    command: *cfg
    volumes: ["cfg3:/data", *key]

  sh1a:
    <<: *daemon
    container_name: ${CLUSTER:-shardlet}-sh1a
    hostname: ${CLUSTER:-shardlet}-sh1a
    command: &sh1 >-
      shardd --replSet sh1 --dbpath /data --port 27017 --bind_ip_all
      --setParameter failoverTimeMillis=${FAILOVER_MILLIS:-0}
      --initiate ${CLUSTER:-shardlet}-sh1a:27017,${CLUSTER:-shardlet}-sh1b:27017,${CLUSTER:-shardlet}-sh1c:27017
    volumes: ["sh1a:/data", *key]

  sh1b:
    <<: *daemon
    container_name: ${CLUSTER:-shardlet}-sh1b
    hostname: ${CLUSTER:-shardlet}-sh1b
    command: *sh1
    volumes: ["sh1b:/data", *key]

  sh1c:
    <<: *daemon
    container_name: ${CLUSTER:-shardlet}-sh1c
    hostname: ${CLUSTER:-shardlet}-sh1c
    command: *sh1
    volumes: ["sh1c:/data", *key]

  sh2a:
    <<: *daemon
    container_name: ${CLUSTER:-shardlet}-sh2a
    hostname: ${CLUSTER:-shardlet}-sh2a
    command: &sh2 >-
      shardd --replSet sh2 --dbpath /data --port 27017 --bind_ip_all
      --setParameter failoverTimeMillis=${FAILOVER_MILLIS:-0}
      --initiate ${CLUSTER:-shardlet}-sh2a:27017,${CLUSTER:-shardlet}-sh2b:27017,${CLUSTER:-shardlet}-sh2c:27017
    volumes: ["sh2a:/data", *key]

  sh2b:
    <<: *daemon
    container_name: ${CLUSTER:-shardlet}-sh2b
    hostname: ${CLUSTER:-shardlet}-sh2b
    command: *sh2
    volumes: ["sh2b:/data", *key]

  sh2c:
    <<: *daemon
    container_name: ${CLUSTER:-shardlet}-sh2c
    hostname: ${CLUSTER:-shardlet}-sh2c
    command: *sh2
    volumes: ["sh2c:/data", *key]

  sh3a:
    <<: *daemon
    profiles: [sh3]
    container_name: ${CLUSTER:-shardlet}-sh3a
    hostname: ${CLUSTER:-shardlet}-sh3a
    command: &sh3 >-
      shardd --replSet sh3 --dbpath /data --port 27017 --bind_ip_all
      --setParameter failoverTimeMillis=${FAILOVER_MILLIS:-0}
      --initiate ${CLUSTER:-shardlet}-sh3a:27017,${CLUSTER:-shardlet}-sh3b:27017,${CLUSTER:-shardlet}-sh3c:27017
    volumes: ["sh3a:/data", *key]

  sh3b:
    <<: *daemon
    profiles: [sh3]
    container_name: ${CLUSTER:-shardlet}-sh3b
    hostname: ${CLUSTER:-shardlet}-sh3b
    command: *sh3
    volumes: ["sh3b:/data", *key]

  sh3c:
    <<: *daemon
    profiles: [sh3]
    container_name: ${CLUSTER:-shardlet}-sh3c
    hostname: ${CLUSTER:-shardlet}-sh3c
    command: *sh3
    volumes: ["sh3c:/data", *key]

  mongos1:
    <<: *daemon
    container_name: ${CLUSTER:-shardlet}-mongos1
    hostname: ${CLUSTER:-shardlet}-mongos1
    command: &mongos >-
      mongos --port 27017 --bind_ip_all --liveViewForwarded
      --setParameter failoverTimeMillis=${FAILOVER_MILLIS:-0}
      --configdb cfg/${CLUSTER:-shardlet}-cfg1:27017,${CLUSTER:-shardlet}-cfg2:27017,${CLUSTER:-shardlet}-cfg3:27017
      --addShards "sh1/${CLUSTER:-shardlet}-sh1a:27017,${CLUSTER:-shardlet}-sh1b:27017,${CLUSTER:-shardlet}-sh1c:27017;sh2/${CLUSTER:-shardlet}-sh2a:27017,${CLUSTER:-shardlet}-sh2b:27017,${CLUSTER:-shardlet}-sh2c:27017"
    ports: ["127.0.0.1:${PORT:-27017}:27017"]

  mongos2:
    <<: *daemon
    container_name: ${CLUSTER:-shardlet}-mongos2
    hostname: ${CLUSTER:-shardlet}-mongos2
    command: *mongos
    ports: ["127.0.0.1:${PORT2:-27018}:27017"]

  # The profiles keep `up` from starting the next three services. They have no depends_on, because `run` would then
  # restart the daemons that the user has killed.
  shardlet:
    profiles: [shardlet]
    image: shardlet:slim
    pull_policy: never
    entrypoint: [shardlet]
    command: [help]
    init: true # process 1 would ignore Ctrl-C in the commands that have no signal handler
    environment: *addresses
    healthcheck:
      disable: true # the image's check looks for a daemon
    tmpfs: [/data] # replaces the image's anonymous volume

  shell:
    profiles: [shell]
    image: shardlet:shell
    pull_policy: never
    build:
      context: ..
      dockerfile: deploy/Dockerfile
      target: shell
      args:
        MAKE_ARGUMENTS: ${MAKE_ARGUMENTS:-}
    init: true
    environment:
      <<: *root
      ROUTERS: *routers

  # The experiments start their own clusters in this container, so it stays outside the network of the other services.
  lab:
    profiles: [lab]
    image: shardlet:lab
    pull_policy: never
    build:
      context: ..
      dockerfile: deploy/Dockerfile
      target: lab
      args:
        MAKE_ARGUMENTS: ${MAKE_ARGUMENTS:-}
    init: true
    hostname: lab
    network_mode: bridge
    ports: ["127.0.0.1:${LAB_PORT:-27080}:27017"]
    environment:
      SHARDLET_PUBLISHED_ON_LOOPBACK: 1 # omits the warning that access control is off

volumes:
  key:
  cfg1:
  cfg2:
  cfg3:
  sh1a:
  sh1b:
  sh1c:
  sh2a:
  sh2b:
  sh2c:
  sh3a:
  sh3b:
  sh3c:
